from: web/orders#/$defs/status
to: web/reply
map: |
  (.order_id | sub("^0+(?<rest>.)"; .rest)) as $order
  | if .status == "unknown" then
      { text: "I cannot find order \($order)." }
    else
      { text: (
          "Order \($order) is \(.lines | map("\(.quantity) × \(.text)") | join(", ")) for \(.total.amount) \(.total.currency)."
          + if .promised then " It is promised for \(.promised)." else "" end) }
    end
