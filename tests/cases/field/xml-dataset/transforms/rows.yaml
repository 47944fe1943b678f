from: report#Report
to: any
map: |
  [.Report["#any"][1] | fromxml | .. | objects | select(.name == "Row") | .children | map({ (.name): .children[0] }) | add]
