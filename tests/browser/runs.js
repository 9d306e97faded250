// Results of runs, and their pages.
'use strict';
const assert = require('node:assert/strict');
const {execFileSync, spawnSync} = require('node:child_process');
const fs = require('node:fs');
const path = require('node:path');
const {pathToFileURL} = require('node:url');
const {gossip, scratch} = require('./harness');

const newFolder = () => fs.mkdtempSync(path.join(scratch, 'run-'));
const hashOf = number => number.toString(16).padStart(64, '0');

// Plays a ready script, or the text under that name. Returns the folder of results.
function play(name, text, {code = 0, seed = '1'} = {}) {
  const cwd = newFolder();
  if (text) fs.writeFileSync(path.join(cwd, name), text);
  const done = spawnSync(gossip, ['lab', 'run', name, '--seed', seed], {cwd, encoding: 'utf8'});
  assert.equal(done.status, code, done.stdout + done.stderr);
  return path.join(cwd, 'gossip-lab/latest');
}

function pageOf(folder) {
  const file = path.join(newFolder(), 'page.html');
  execFileSync(gossip, ['lab', 'report', folder, file]);
  return pathToFileURL(file).href;
}

function linesOf(folder) {
  return fs.readFileSync(path.join(folder, 'events.jsonl'), 'utf8').trim().split('\n').map(line => JSON.parse(line));
}

// A folder of results with these lines.
function madeUp(nodes, lines) {
  const folder = newFolder(), number = kind => lines.filter(({what}) => what === kind).length;
  const start = [{time_ms: 0, what: 'nodes', nodes}, ...nodes.map(node => ({time_ms: 0, what: 'started', node}))];
  fs.writeFileSync(path.join(folder, 'events.jsonl'), start.concat(lines).map(line => JSON.stringify(line)).join('\n'));
  fs.writeFileSync(path.join(folder, 'verdict.json'), JSON.stringify({
    passed: true, script: 'made-up', on: 'local', end_ms: 0, checks: [],
    events: number('published'), deliveries: number('delivered'), datagrams: 0, bytes: 0,
  }));
  return folder;
}

// 50 nodes write 10,000 events of 400 bytes, and are split for a while. Every delivery is relayed,
// which takes the most room. It is made up because the simulator would need a minute.
function largeRun() {
  const nodes = Array.from({length: 50}, (_, i) => `n${i + 1}`), [split, heal, side] = [20000, 30000, 12];
  const lines = [{time_ms: split, what: 'network', sides: [nodes.slice(0, side), nodes.slice(side)], cuts: []},
                 {time_ms: heal, what: 'network', sides: [], cuts: []}];
  for (let i = 0; i < 10000; i++) {
    const writer = i % 50, seq = Math.floor(i / 50) + 1, event = `${nodes[writer]}:${seq}`, hash = hashOf(i), time = 1000 + 5 * i;
    nodes.forEach((node, reader) => {
      const sent = time >= split && time < heal && (writer < side) !== (reader < side) ? heal : time;
      if (reader === writer) lines.push({time_ms: time, what: 'published', node, event, hash, data: String(i).padEnd(400, '.')});
      else lines.push({time_ms: sent + 60 + reader, what: 'delivered', node, event, hash, from: nodes[reader ? reader - 1 : writer]});
    });
  }
  const clocks = Object.fromEntries(nodes.map(node => [node, {}]));
  for (const line of lines.sort((a, b) => a.time_ms - b.time_ms).filter(({event}) => event)) {
    const [author, seq] = line.event.split(':');
    clocks[line.node][author] = Number(seq);
    if (line.what === 'published') line.clock = {...clocks[line.node]};
  }
  return madeUp(nodes, lines);
}

// Waits until the page has drawn what was asked of it.
function drawn(page) {
  return page.evaluate(() => new Promise(resolve => requestAnimationFrame(() => setTimeout(resolve))));
}

// Where an event is in the window.
function placeOf(page, name) {
  return page.evaluate(wanted => {
    const [x, y] = diagram.view.place(diagram.picture.findNamed(wanted)), box = diagram.plot.getBoundingClientRect();
    return [box.left + x, box.top + y];
  }, name);
}

module.exports = {play, pageOf, linesOf, madeUp, hashOf, largeRun, drawn, placeOf};
