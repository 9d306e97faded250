// Measures the page of a large run: its size, and how soon it is shown and answers.
//
//     node tests/browser/benchmark.js GOSSIP [FOLDER OF RESULTS]
'use strict';
const fs = require('node:fs');
const {launch, obstacle} = require('./harness');
const {pageOf, largeRun, drawn, placeOf} = require('./runs');

const ROUNDS = 5;
const times = {};

// The time includes the next frame, and the way to the browser and back.
async function measure(name, page, action) {
  const start = performance.now();
  await action();
  await drawn(page);
  (times[name] ??= []).push(performance.now() - start);
}

async function measureRound(browser, url) {
  const page = await browser.newPage({viewport: {width: 1280, height: 800}});
  await measure('shown', page, () => page.goto(url));
  for (const share of [0.21, 0.43, 0.65, 0.87]) {
    const name = await page.evaluate(at => diagram.picture.events[Math.floor(at * (diagram.picture.events.length - 1))].name, share);
    const place = await placeOf(page, name);
    await measure('pointing', page, () => page.mouse.move(...place));
    await page.mouse.down();
    await measure('click', page, () => page.mouse.up());
  }
  for (const key of '++++') await measure('zoom', page, () => page.keyboard.press(key));
  await page.close();
}

async function main() {
  if (obstacle()) throw new Error(obstacle());
  const folder = process.argv[3] ?? largeRun(), start = performance.now(), url = pageOf(folder);
  console.log(`${fs.statSync(new URL(url)).size} bytes, written in ${Math.round(performance.now() - start)} ms`);
  const browser = await launch();
  for (let round = 0; round < ROUNDS; round++) await measureRound(browser, url);
  await browser.close();
  for (const [name, list] of Object.entries(times)) {
    list.sort((a, b) => a - b);
    console.log(`${name}: median ${Math.round(list[list.length >> 1])} ms, longest ${Math.round(list.at(-1))} ms, of ${list.length}`);
  }
}

main();
