- name: reaches the conversation of the customer
  send:
    json: { customer: v1, text: It is on its way., parcels: [{ carrier: DHL, tracking: "0034" }] }
  expect:
    sent:
      stream chat:
        arguments: { key: v1, event: message }
        json: { text: It is on its way., links: [{ text: Track with DHL, url: "https://tracking.example/dhl/0034" }] }
