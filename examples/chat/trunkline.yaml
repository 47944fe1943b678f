# A chat for the shop of the example integration. It asks the route `chat/order-status`, and shows the notices of the
# route `erp/shipment-notice`. `trunkline demo --stay` runs both projects.
store: { path: state/store.redb }

http:
  listeners:
    main: { listen: 127.0.0.1:8080 }
  callers:
    guest:
      visitor:
        path: /chat/start
        client: /chat/client.js
        # A public secret for this example. In production, refer to a real one: ${file:/run/secrets/chat}
        secrets: [public-secret-of-the-example]
  streams:
    chat: { path: '/chat/{key}/events', callers: [guest] }
