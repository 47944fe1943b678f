// Holds a conversation with the bot of `tests/suite/push/browser.rs`, from a page with another origin and through a proxy.
//
// Prints the origin of the page, then `start` or `kill`. Each `start` is answered with the address of the bus.
const assert = require('node:assert/strict');
const { once } = require('node:events');
const http = require('node:http');
const readline = require('node:readline');
const { DESKTOP, PHONE, withBrowser, shown, transcript, screenshot } = require('./browser');

/** @typedef {import('playwright-core').Page} Page */

const MARKUP = '<img src=x onerror="document.title=1"><script>document.title=2</script><b>bold</b> &amp; \u2028 end';

const answers = readline.createInterface({ input: process.stdin })[Symbol.asyncIterator]();
let bus = '';

async function command(/** @type {string} */ line) {
  console.log(line);
  bus = (await answers.next()).value;
}

/** Starts a server, and returns its origin. */
async function serve(/** @type {http.RequestListener} */ listener) {
  const server = http.createServer(listener).listen(0, '127.0.0.1');
  await once(server, 'listening');
  return `http://127.0.0.1:${/** @type {import('node:net').AddressInfo} */ (server.address()).port}`;
}

/** The last segments of the paths that the proxy has answered with status 502. */
const failed = new Set();

/** @type {http.RequestListener} */
function forward(request, response) {
  const { method, headers, url = '' } = request;
  const fail = () => {
    if (response.headersSent) return response.destroy();
    failed.add(url.split('/').pop());
    response.writeHead(502).end('Bad Gateway');
  };
  if (!bus) return void fail();
  const upstream = http.request(`http://${bus}${url}`, { method, headers, agent: false }, (answer) => {
    answer.on('error', fail).pipe(response.writeHead(answer.statusCode ?? 502, answer.headers));
  });
  request.pipe(upstream.on('error', fail));
  response.on('close', () => upstream.destroy());
}

async function say(/** @type {Page} */ page, /** @type {string} */ text) {
  await page.keyboard.insertText(text);
  await page.keyboard.press('Enter');
}

/** Reads the first event of a new visitor with the browser's own `EventSource` and the cookie. */
async function readNatively(/** @type {string} */ origin) {
  const start = await fetch(`${origin}/chat/start`, { method: 'POST', credentials: 'include' });
  const { conversation, token } = await start.json();
  const source = new EventSource(`${origin}/chat/${conversation}/events`, { withCredentials: true });
  const event = new Promise((resolve, reject) => Object.assign(source, { onmessage: resolve, onerror: reject }));
  const headers = { authorization: `Bearer ${token}`, 'content-type': 'application/json' };
  await fetch(`${origin}/chat/messages`, { method: 'POST', headers, body: '{"text":"native"}' });
  return JSON.parse((await event).data).text;
}

withBrowser(async (browser) => {
  const proxy = await serve(forward);
  const shop = await serve((_, response) => {
    const policy = `default-src 'none'; script-src ${proxy}; connect-src ${proxy}`;
    response.writeHead(200, { 'content-type': 'text/html', 'content-security-policy': policy });
    response.end(`<!doctype html><meta name="viewport" content="width=device-width"><title>Shop</title>
      <h1>Shop</h1><script src="${proxy}/chat/client.js"></script>`);
  });
  console.log(shop);
  await command('start');

  // Only the keyboard is used here.
  const desktop = await browser.newContext(DESKTOP);
  const page = await desktop.newPage();
  page.on('pageerror', (error) => assert.fail(error));
  await page.goto(shop);
  await page.keyboard.press('Tab');
  await page.keyboard.press('Enter');
  await say(page, 'buttons');
  await shown(page, 'You said: buttons');
  const links = await page.getByRole('link').evaluateAll((all) => all.map((link) => link.getAttribute('href')));
  assert.deepEqual(links, ['https://shop.example/', 'mailto:help@shop.example']);
  await page.keyboard.press('Shift+Tab');
  await page.keyboard.press('Enter');
  await shown(page, 'You said: yes');
  await page.keyboard.press('Tab');
  await say(page, MARKUP);
  await shown(page, 'You said: <img');

  await command('kill');
  await say(page, 'during the outage');
  await page.getByText('Connecting…').waitFor();
  while (!failed.has('events') || !failed.has('messages')) await page.waitForEvent('requestfailed');
  await screenshot(page, 'outage');
  await command('start');
  await shown(page, 'You said: during the outage');

  const turn = (/** @type {string} */ text) => [`>${text}`, `You said: ${text}`];
  const expected = [...turn('buttons'), '><i>Yes</i>', 'You said: yes', ...turn(MARKUP), ...turn('during the outage')];
  assert.deepEqual(await transcript(page), expected);
  await page.reload();
  await shown(page, 'You said: during the outage');
  assert.deepEqual(await transcript(page), expected);
  assert.equal(await page.getByRole('log').locator('img, script, b, i').count(), 0);
  assert.equal(await page.title(), 'Shop');
  await screenshot(page, 'conversation-desktop');
  await page.getByRole('textbox').press('Escape');
  await page.getByRole('dialog').waitFor({ state: 'hidden' });
  assert.equal(await page.evaluate(readNatively, proxy), 'You said: native');

  const phone = await browser.newPage({ ...PHONE, storageState: await desktop.storageState() });
  await phone.goto(shop);
  await phone.getByRole('button', { name: 'Chat' }).tap();
  await shown(phone, 'You said: during the outage');
  assert.deepEqual(await phone.getByRole('dialog').boundingBox(), { x: 0, y: 0, ...PHONE.viewport });
  assert.ok(await phone.getByRole('log').evaluate((log) => log.scrollWidth <= log.clientWidth));
  await screenshot(phone, 'conversation-phone');

  // A token that the bus no longer accepts leads to a new conversation.
  await phone.evaluate(() => {
    for (const [key, value] of Object.entries(localStorage)) localStorage.setItem(key, value.replace('tlv_', 'tlv_0'));
  });
  await phone.reload();
  await phone.getByRole('textbox').tap();
  await say(phone, 'again');
  await shown(phone, 'You said: again');
  assert.deepEqual(await transcript(phone), turn('again'));

  // At a limit, the client pauses as long as the bus asks.
  const headers = { 'access-control-allow-origin': shop, 'content-type': 'text/event-stream' };
  /** @type {number[]} */
  const attempts = [];
  await phone.route('**/events', (route) => {
    attempts.push(Date.now());
    return route.fulfill({ headers, body: 'retry: 2000\n' });
  });
  await phone.reload();
  while (attempts.length < 2) await phone.waitForResponse('**/events');
  assert.ok(attempts[1] - attempts[0] >= 1900, `${attempts}`);
});
