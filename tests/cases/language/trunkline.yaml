store: { path: state/store.redb }
values: { rate: 1.10, is_open: false, texts: { hello: Hi } }
http:
  listeners:
    main: { listen: 127.0.0.1:8080 }
  callers:
    guest: { visitor: { path: /start, secrets: [only-for-the-cases-of-this-project] } }
  streams:
    chat: { path: "/chat/{key}", callers: [guest] }
  targets:
    api: { url: 'https://api.example.com/v1' }
    ruled:
      url: https://ruled.example.com
      pause_on: [401]
      success: |
        if .status == 404 then true
        elif .body.wait? // false then { retry: .body.wait }
        elif .body.error? // false then { fail: .body.error }
        else null end
