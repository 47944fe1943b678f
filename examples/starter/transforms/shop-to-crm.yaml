from: shop
to: crm#Inquiry
map: |
  { Inquiry: ({
      "@source": "web",
      Topic: .topics,
      Customer: .customer }
      + if .budget then { Budget: .budget } else {} end) }
