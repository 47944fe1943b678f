from: web/orders#/$defs/notice
to: web/reply
map: |
  { text,
    links: [ .parcels[] | {
      text: "Track with \(.carrier)",
      url: "https://tracking.example/\(.carrier | ascii_downcase | @uri)/\(.tracking | @uri)" } ] }
