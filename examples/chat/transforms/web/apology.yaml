from: web/message
to: web/reply
map: |
  { text: "Sorry, I cannot reach our order system right now.", buttons: [{ text }] }
