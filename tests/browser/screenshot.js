// Takes a picture of the page of a run, with these events chosen.
//
//     node screenshot.js GOSSIP FOLDER n1:1,n3:1 FILE.png
'use strict';
const {launch, obstacle} = require('./harness');
const {pageOf, drawn} = require('./runs');

async function main(folder, choice, path) {
  if (obstacle()) throw new Error(obstacle());
  const browser = await launch(), page = await browser.newPage({viewport: {width: 1100, height: 620}});
  await page.goto(`${pageOf(folder)}#${choice}`);
  await drawn(page);
  await page.screenshot({path, caret: 'initial'});
  await browser.close();
}

main(...process.argv.slice(3));
