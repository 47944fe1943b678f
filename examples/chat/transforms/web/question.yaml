from: web/message
to: web/orders#/$defs/question
map: |
  { order_id: (.text | capture("(?<number>[0-9]{1,10})").number),
    channel: "web",
    customer: { id: $caller.claims.sub } }
