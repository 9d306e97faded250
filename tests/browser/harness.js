// Runs tests in the system's Chromium. Exits with 77 if there is none.
//
//     node FILE.js GOSSIP [PART OF A TEST'S NAME]
//
// With GOSSIP_SCREENSHOTS=DIR, every page is saved there as it is at the end of its test.
'use strict';
const fs = require('node:fs');
const os = require('node:os');
const path = require('node:path');

const PATIENCE_MS = 120000;
const gossip = path.resolve(process.argv[2]);
const scratch = fs.mkdtempSync(path.join(os.tmpdir(), 'gossip-browser-'));
const chromium = process.env.PATH.split(':').map(folder => path.join(folder, 'chromium')).find(fs.existsSync);
const viewport = {width: 1280, height: 800};
const tests = [];

process.on('exit', () => fs.rmSync(scratch, {recursive: true, force: true}));

// body gets {open, errors}. open(url, options of a browser context) returns a page.
// errors collects what the pages complain of; the test fails if any is left at its end.
function test(name, body) {
  if (name.includes(process.argv[3] ?? '')) tests.push({name, body});
}

// Why no browser can be driven here, or null.
function obstacle() {
  if (parseInt(process.versions.node) < 26) return 'these tests need Node.js 26';
  if (!chromium) return 'chromium is not installed: run scripts/setup test';
  if (!fs.existsSync(path.join(__dirname, 'node_modules/playwright-core'))) return 'playwright-core is not installed: run scripts/setup test';
  return null;
}

// The browser resolves no names, so nothing leaves this machine.
function launch() {
  const args = ['--disable-gpu', '--no-proxy-server', '--host-resolver-rules=MAP * ~NOTFOUND, EXCLUDE 127.*, EXCLUDE localhost'];
  return require('playwright-core').chromium.launch({executablePath: chromium, args, timeout: PATIENCE_MS});
}

// A window costs far more than a tab, so pages without options share one.
async function runOne(browser, shared, {name, body}) {
  const pages = [], errors = [];
  const open = async (url, options) => {
    const page = await (options ? browser.newPage({viewport, ...options}) : shared.newPage());
    pages.push(page);
    page.setDefaultTimeout(PATIENCE_MS);
    page.on('pageerror', error => errors.push(error.stack));
    page.on('console', message => message.type() === 'error' && errors.push(message.text()));
    await page.goto(url);
    return page;
  };
  try {
    await body({open, errors});
  } catch (error) {
    errors.push(error.stack);
  }
  for (const [index, page] of pages.filter(each => !each.isClosed()).entries()) {
    const folder = process.env.GOSSIP_SCREENSHOTS;
    if (folder) await page.screenshot({path: path.join(folder, `${name.replace(/\W+/g, '-')}-${index + 1}.png`), caret: 'initial'});
    await page.close();
  }
  return errors;
}

async function run() {
  if (obstacle()) {
    console.log(`skipped: ${obstacle()}`);
    process.exit(77);
  }
  const browser = await launch(), shared = await browser.newContext({viewport});
  await shared.newPage();  // Keeps the window open.
  console.log(`1..${tests.length}`);
  for (const [index, each] of tests.entries()) {
    const errors = await runOne(browser, shared, each);
    console.log(`${errors.length ? 'not ok' : 'ok'} ${index + 1} - ${each.name}`);
    for (const error of errors) console.error(`${each.name}: ${error}`);
    if (errors.length) process.exitCode = 1;
  }
  await browser.close();
}

module.exports = {test, run, launch, obstacle, gossip, scratch};
