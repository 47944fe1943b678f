// Reads a stream with the package `eventsource`, and prints the data of each event. The arguments are the URL and a token.
const { EventSource } = require('eventsource');

const [url, token] = process.argv.slice(2);
const source = new EventSource(url, {
  fetch: (input, init) => fetch(input, { ...init, headers: { ...init.headers, authorization: `Bearer ${token}` } }),
});
source.addEventListener('message', (event) => console.log(event.data));
source.addEventListener('gap', () => console.log('gap'));
