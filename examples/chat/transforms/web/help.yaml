from: web/message
to: web/reply
map: |
  { text: "I can look up an order if you tell me its number.", buttons: [{ text: "Where is order 4711?" }] }
