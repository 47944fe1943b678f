from: crm#Record
to: any
map: |
  [.Record["#seq"][] | .Result // .["#any"] | fromxml | .children[0]]
