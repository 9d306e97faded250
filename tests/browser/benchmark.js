// Measures the page of a large run: its size, and how soon it is shown and answers.
//
//     node tests/browser/benchmark.js GOSSIP [FOLDER OF RESULTS]
'use strict';
const fs = require('node:fs');
const {launch, obstacle} = require('./harness');
const {pageOf, largeRun, drawn, placeOf} = require('./runs');

const ROUNDS = 5;
const times = {};

// Returns a function that times an action. The time includes the next frame, and the way to the
// browser and back. The processor time of the page's thread depends less on other programs.
async function stopwatch(page) {
  const session = await page.context().newCDPSession(page);
  const busy = async () => (await session.send('Performance.getMetrics')).metrics.find(({name}) => name === 'ThreadTime').value * 1000;
  await session.send('Performance.enable');
  return async (name, action) => {
    const before = await busy(), start = performance.now();
    await action();
    await drawn(page);
    (times[name] ??= []).push(performance.now() - start);
    (times[`${name}, processor`] ??= []).push(await busy() - before);
  };
}

async function measureRound(context, url) {
  const page = await context.newPage(), measure = await stopwatch(page);
  await measure('shown', () => page.goto(url));
  for (const share of [0.21, 0.43, 0.65, 0.87]) {
    const name = await page.evaluate(at => diagram.picture.events[Math.floor(at * (diagram.picture.events.length - 1))].name, share);
    const place = await placeOf(page, name);
    await measure('pointing', () => page.mouse.move(...place));
    await page.mouse.down();
    await measure('click', () => page.mouse.up());
  }
  for (const key of '++++') await measure('zoom', () => page.keyboard.press(key));
  await page.close();
}

async function main() {
  if (obstacle()) throw new Error(obstacle());
  const folder = process.argv[3] ?? largeRun(), start = performance.now(), url = pageOf(folder);
  console.log(`${fs.statSync(new URL(url)).size} bytes, written in ${Math.round(performance.now() - start)} ms`);
  const browser = await launch(), context = await browser.newContext({viewport: {width: 1280, height: 800}});
  await context.newPage();  // Keeps the window open.
  for (let round = 0; round < ROUNDS; round++) await measureRound(context, url);
  await browser.close();
  for (const [name, list] of Object.entries(times)) {
    list.sort((a, b) => a - b);
    console.log(`${name}: median ${Math.round(list[list.length >> 1])} ms, longest ${Math.round(list.at(-1))} ms, of ${list.length}`);
  }
}

main();
