- name: variables outlast transforms, branches, loops and parts
  send: { json: { text: a, amount: 2 }, headers: { author: b } }
  expect:
    sent:
      parts: { json: a in a part }
      authors: { json: [a, null, 3, 1.50, Hi, null] }
      out: { json: { text: "a, b", amount: 4.4 }, headers: { first: null } }
