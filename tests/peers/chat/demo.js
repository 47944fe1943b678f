// Visits the page of `trunkline demo --stay`. The argument is its address.
const assert = require('node:assert/strict');
const { DESKTOP, PHONE, withBrowser, shown, screenshot } = require('./browser');

withBrowser(async (browser) => {
  for (const [name, device] of Object.entries({ desktop: DESKTOP, phone: PHONE })) {
    const page = await browser.newPage(device);
    await page.goto(process.argv[2]);
    await page.getByRole('button', { name: 'Where is order 4711?' }).click();
    await shown(page, '59.70 EUR');
    await shown(page, 'Your order 4711 is on its way');
    assert.match(String(await page.getByRole('log').getByRole('link').getAttribute('href')), /^https:.*\/dhl\//);
    await screenshot(page, `demo-${name}`);
  }
});
