// Starts the Chromium of the system, and finds the parts of the chat as a person would.
const { execFileSync } = require('node:child_process');
const path = require('node:path');
const { chromium } = require('playwright-core');

/** @typedef {import('playwright-core').Page} Page */

const DESKTOP = { viewport: { width: 1000, height: 640 } };
const PHONE = { viewport: { width: 375, height: 667 }, isMobile: true, hasTouch: true, deviceScaleFactor: 2 };

/** Runs a test with a browser, and ends the process. */
async function withBrowser(/** @type {(browser: import('playwright-core').Browser) => Promise<void>} */ test) {
  const executablePath = execFileSync('sh', ['-c', 'command -v chromium'], { encoding: 'utf8' }).trim();
  const args = ['--disable-gpu', '--disable-quic', '--disable-background-networking', '--disable-component-update'];
  const browser = await chromium.launch({ executablePath, args });
  try {
    await test(browser);
  } finally {
    await browser.close();
  }
  process.exit(0);
}

/** Waits until the log of the chat has a text. */
const shown = (/** @type {Page} */ page, /** @type {string} */ text) =>
  page.getByRole('log').getByText(text).last().waitFor({ timeout: 60_000 });

/** Returns the messages of the log. Those of the visitor begin with `>`. */
const transcript = (/** @type {Page} */ page) =>
  page.locator('.entry p').evaluateAll((all) => all.map((one) => (one.closest('.own') ? '>' : '') + one.textContent));

/** Saves a screenshot in `.test/screenshots`. */
const screenshot = (/** @type {Page} */ page, /** @type {string} */ name) =>
  page.screenshot({ path: path.join(__dirname, '../../../.test/screenshots', `${name}.png`) });

module.exports = { DESKTOP, PHONE, withBrowser, shown, transcript, screenshot };
