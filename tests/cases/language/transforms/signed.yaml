from: note
to: note
variables: [author]
map: 'include "money"; { text: "\(.text), \($author)", amount: (.amount // 1 | doubled) }'
