// The page of `gossip lab report`, as people use it.
'use strict';
const assert = require('node:assert/strict');
const fs = require('node:fs');
const path = require('node:path');
const {test, run} = require('./harness');
const {play, pageOf, linesOf, madeUp, hashOf, largeRun, drawn, placeOf} = require('./runs');

const SMALL = `nodes 3
link latency 20ms jitter 20ms
at 1s load 10/s until 10900ms
at 4s partition n1 | *
at 7s heal
at 11s expect converged within 60s
`;

const textOf = (page, selector) => page.evaluate(wanted => document.querySelector(wanted).innerText, selector);
const choiceOf = page => page.evaluate(() => [...document.querySelectorAll('#chosen .name')].map(name => name.innerText));
const widthInView = page => page.evaluate(() => diagram.view.to - diagram.view.from);
const lackingAt = (page, time) => page.evaluate(
  at => diagram.picture.nodes.map(node => node.lacking.findLast(step => step.time <= at)?.count ?? 0), time);

// Whether a layer has this colour somewhere.
async function isPainted(page, layer, colour) {
  await drawn(page);
  return page.evaluate(([name, rgb]) => {
    const canvas = document.querySelector(`canvas.${name}`);
    const {data} = canvas.getContext('2d').getImageData(0, 0, canvas.width, canvas.height);
    for (let i = 0; i < data.length; i += 4) {
      if (data[i + 3] > 150 && rgb.every((value, k) => Math.abs(data[i + k] - value) <= 2)) return true;
    }
    return false;
  }, [layer, [...Buffer.from(colour, 'hex')]]);
}

async function pointAndChoose(page, {first, later, concurrent}) {
  await page.mouse.move(...await placeOf(page, first));
  assert.match(await textOf(page, '.tip'), new RegExp(`^${first} written at`));
  assert(!await isPainted(page, 'choice', '0b62c4'));
  await page.mouse.click(...await placeOf(page, first));
  assert.deepEqual(await choiceOf(page), [first]);
  assert(await isPainted(page, 'choice', '0b62c4') && await isPainted(page, 'choice', 'c2500a'), 'the cone');
  await page.mouse.move(...await placeOf(page, later));
  assert.match(await textOf(page, '.tip'), new RegExp(`^${first} before ${later}`));
  await page.keyboard.down('Shift');
  await page.mouse.click(...await placeOf(page, concurrent));
  await page.keyboard.up('Shift');
  assert.match(await textOf(page, '#chosen'), new RegExp(`${first} and ${concurrent} are concurrent`));
}

async function zoomAndDrag(page, name) {
  const [x, y] = (await placeOf(page, name)).map(Math.round);
  await page.mouse.move(x, y);
  await page.mouse.wheel(0, -700);
  await page.waitForFunction(() => !diagram.view.isWhole());
  assert(Math.abs((await placeOf(page, name))[0] - x) < 4, 'what is under the mouse stays there');
  await page.mouse.down();
  await page.mouse.move(x + 100, y);
  await page.mouse.up();
  assert(Math.abs((await placeOf(page, name))[0] - x - 100) < 4, 'the diagram follows a drag');
}

async function useKeys(page) {
  for (const key of ['Escape', '0']) await page.keyboard.press(key);
  assert.deepEqual([await choiceOf(page), await widthInView(page)], [[], 1]);
  for (const key of ['ArrowRight', 'ArrowRight', 'Enter', 'ArrowDown', 'Shift+Enter', '+']) await page.keyboard.press(key);
  assert.deepEqual(await choiceOf(page), ['n1:2', 'n2:2']);
  assert.match(await textOf(page, '.spoken[aria-live]'), /n2:2 written at/);
  assert(await widthInView(page) < 0.7);
}

async function turnDark(page) {
  assert(!await isPainted(page, 'lanes', '1a242e'));
  // The browser tells the page of a new colour scheme in some later frame.
  await page.evaluate(() => {
    window.turned = new Promise(resolve => matchMedia('(prefers-color-scheme: dark)').addEventListener('change', () => resolve()));
  });
  await page.emulateMedia({colorScheme: 'dark'});
  await page.evaluate(() => window.turned);
  assert(await isPainted(page, 'lanes', '1a242e'), 'the dark side of the partition');
  assert.equal(await page.evaluate(() => getComputedStyle(document.body).backgroundColor), 'rgb(20, 23, 27)');
}

async function useEverything(page, events) {
  await pointAndChoose(page, events);
  await zoomAndDrag(page, events.first);
  await useKeys(page);
  await turnDark(page);
}

// The page has every event and delivery of the file, with its clock, payload and sender.
async function compareWithFile(page, folder) {
  const lines = linesOf(folder).filter(line => line.event), written = lines.filter(line => line.what === 'published');
  const shown = await page.evaluate(() => diagram.picture.nodes.map(node => [node.name, node.deliveries.map(({event, time, from}) => [
    time, event.name, from?.name, event.text,
    Object.fromEntries(diagram.picture.authors.map(({name, index}) => [name, event.clock[index]]).filter(([, seq]) => seq)),
  ])]));
  assert.equal(shown.flatMap(([, deliveries]) => deliveries).length, lines.length);
  for (const [node, deliveries] of shown) {
    assert.deepEqual(deliveries, lines.filter(line => line.node === node).map(line => {
      const {data, clock} = written.find(({hash}) => hash === line.hash);
      return [line.time_ms, line.event, line.from, data ?? '', clock];
    }));
  }
}

test('3 nodes and 100 events', async ({open}) => {
  const folder = play('small.lab', SMALL), page = await open(pageOf(folder));
  assert.match(await textOf(page, 'header'), /small all 3 checks passed\s+3 nodes, 100 events/);
  await compareWithFile(page, folder);
  await useEverything(page, {first: 'n1:15', later: 'n2:33', concurrent: 'n3:18'});

  await page.waitForURL(/#n1:2,n2:2@\d+-\d+$/);
  await page.reload();
  assert.deepEqual(await choiceOf(page), ['n1:2', 'n2:2']);
  assert(await widthInView(page) < 0.7);

  const {latency} = JSON.parse(fs.readFileSync(path.join(folder, 'verdict.json')));
  assert.match(await textOf(page, '#figures'), new RegExp(`all\\s+${latency.p50_ms} ms[^]*datagrams`));
  for (const [name, colour] of [['datagrams', '4fd1c5'], ['latency', '6cb2ff'], ['bytes', '4fd1c5']]) {
    assert(!await isPainted(page, 'lanes', colour));
    await page.getByRole('button', {name}).click();
    assert(await isPainted(page, 'lanes', colour), name);
  }
});

test('50 nodes and 10,000 events', async ({open}) => {
  const url = pageOf(largeRun());
  assert(fs.statSync(new URL(url)).size <= 5e6);
  const page = await open(url);
  await useEverything(page, {first: 'n3:90', later: 'n40:150', concurrent: 'n30:100'});
  assert.match(await textOf(page, '#chosen'), /\.…\s+events.jsonl has all 400 bytes/);
});

test('fingers on a phone', async ({open}) => {
  const page = await open(pageOf(play('split-crash')), {viewport: {width: 390, height: 844}, hasTouch: true, isMobile: true});
  assert.equal(await page.evaluate(() => document.documentElement.scrollWidth), 390);
  for (const [name, choice] of [['n1:1', ['n1:1']], ['n3:1', ['n1:1', 'n3:1']], ['n3:1', ['n3:1']]]) {
    const [x, y] = await placeOf(page, name);
    await page.touchscreen.tap(x - 15, y);
    assert.deepEqual(await choiceOf(page), choice);
  }
  const screen = await page.context().newCDPSession(page);
  for (const [type, xs] of [['touchStart', [170, 230]], ['touchMove', [140, 260]], ['touchEnd', []]]) {
    await screen.send('Input.dispatchTouchEvent', {type, touchPoints: xs.map((x, id) => ({x, y: 300, id}))});
  }
  await page.waitForFunction(() => diagram.view.to - diagram.view.from < 0.6);
  assert.deepEqual(await choiceOf(page), ['n3:1']);
});

test('a failed check leads to its witness, also by screen reader', async ({open}) => {
  const page = await open(pageOf(play('lost.lab', `nodes 3
at 2s publish n2 "everywhere"
at 5s partition n1 | *
      publish n1 "not n2:1"
at 6s publish n3 "other"
at 9s expect no-loss
expect relation n1:1 n3:1 before
`, {code: 1})));
  const witness = () => page.evaluate(() => [...diagram.witness.events, ...diagram.witness.nodes].map(({name}) => name));
  assert(!await isPainted(page, 'choice', 'cf222e'));
  await page.getByRole('button', {name: 'no-loss'}).click();
  assert.deepEqual([await choiceOf(page), await witness()], [['n1:1'], ['n1:1', 'n3:1', 'n2', 'n3', 'n1']]);
  assert(await isPainted(page, 'choice', 'cf222e'));
  await page.getByRole('button', {name: 'n3:1', exact: true}).first().press('Enter');
  assert.deepEqual([await choiceOf(page), await witness()], [['n3:1'], ['n3:1', 'n1']]);
  await page.getByRole('button', {name: 'relation'}).press('Enter');
  await page.getByText('The diagram in words').press('Enter');
  const spoken = await page.locator('body').ariaSnapshot();
  for (const text of ['application "Space-time diagram', 'img "failed"', 'n1:1 and n3:1 are concurrent', '5.000 s: partition n1 | *',
                      'n1 wrote 1 event and was shown 1. It lacked up to 1, at 2.000 s, and 1 in the end.']) {
    assert(spoken.includes(text), `${text} in ${spoken}`);
  }
});

test('forks, pruning and evictions', async ({open}) => {
  const forked = play('forked'), page = await open(`${pageOf(forked)}#n1:6~2,n2:1`);
  await compareWithFile(page, forked);
  assert.match(await textOf(page, '#chosen'), /are concurrent[^]*A fork[^]*replaced by n1'2:/);
  await page.mouse.click(...await placeOf(page, 'n1:6'));
  await page.mouse.click(...await placeOf(page, 'n1:6'));
  await page.mouse.move(...await placeOf(page, 'n2:1'));
  assert.match(await textOf(page, '.tip'), /^n1:7 before n2:1/, 'the second click takes the next of a pile');
  assert.deepEqual([await lackingAt(page, 120000), await lackingAt(page, Infinity)], [[3, 0, 3], [0, 0, 0]]);
  assert(await page.evaluate(() => diagram.picture.findNamed('n3:1').arrivals[1].departure >= 161000), 'no arrow through a wall');

  const evicted = play('evicted.lab', `nodes 4
at 1s publish n4 "counts"
at 2s leave n3
at 5s partition n4 | *
      publish n4 "does not count"
at 6s evict n4 by n1
at 7s publish n1 "for members"
at 9s expect causal
`);
  for (const folder of [play('pruned'), evicted]) {
    await page.goto(pageOf(folder));
    await compareWithFile(page, folder);
    assert.deepEqual(await lackingAt(page, Infinity), [0, 0, 0, 0]);
  }
  assert.deepEqual(await page.evaluate(() => ['n4:1', 'n4:2'].map(name => diagram.picture.findNamed(name).voidAt < 7000)), [false, true]);
});

test('a random campaign opens on what matters', async ({open}) => {
  const page = await open(pageOf(play('campaign.lab', `nodes 5
at 5s  load 1/s for 10m
every 10s for 10m  prune any 2 keep 20
at 10s every 40s for 9m  kill any 1 of n1 n2 for 8s
at 20s every 50s for 9m  partition random for 20s
at 100s stop n3
backup n3
start n3
at 200s leave n5
at 330s kill n3
restore n3
start n3
at 450s evict n4 by n3
at 30m expect events n1 5
`, {code: 1})));
  const busyShare = async () => {
    await drawn(page);
    return page.evaluate(() => (diagram.view.x(605000) - diagram.view.x(0)) / (diagram.view.right - diagram.view.left));
  };
  const labels = await page.evaluate(() => diagram.labels);
  for (const label of ['restore n3', 'leave n5', 'evict n4 by n3']) assert(labels.includes(label), `${label} in ${labels}`);
  assert(labels.filter(label => label.startsWith('prune')).length <= 1, labels);
  assert(await busyShare() > 0.9);

  // Its post stands at the restore, and the lines of the two that are out have gaps.
  const painted = (layer, name, from, to) => page.evaluate(([wanted, node, times]) => {
    const [left, right] = times.map(time => Math.round(diagram.view.x(time))), y = diagram.view.y(diagram.picture.nodes[node]);
    const {data} = document.querySelector(`canvas.${wanted}`).getContext('2d').getImageData(left, Math.floor(y), right - left + 1, 1);
    return Array.from({length: data.length / 4}, (_, i) => data[4 * i + 3] > 100 ? data[4 * i] : null);
  }, [layer, name, [from, to]]);
  assert.deepEqual(await painted('events', 2, 330000, 330000), [0xc2]);
  for (const node of [2, 3, 4]) assert.equal((await painted('lanes', node, 585000, 600000)).includes(null), node > 2);

  await page.keyboard.press('Tab');
  await page.keyboard.press('+');
  await page.getByRole('button', {name: 'events n1 5'}).click();
  assert(Math.abs(await busyShare() - 0.93) < 0.03);
  await page.getByRole('button', {name: 'fold quiet time'}).click();
  assert(await busyShare() < 0.35);
});

test('the heading speaks of the last heal', async ({open}) => {
  const twice = 'nodes 3\nat 2s partition n1 | *\npublish n1\nat 5s heal\nat 20s partition n1 | *\n', page = await open('about:blank');
  for (const [between, said] of [['link loss 100%\npublish n1\n', /, and not all nodes had everything/], ['', /; no running node lacked/],
                                 ['publish n1\n', /; [\d.]+ m?s later every running node had caught up/]]) {
    await page.goto(pageOf(play('heals.lab', `${twice}${between}at 30s heal\nat 90s expect causal\n`)));
    assert.match(await textOf(page, 'header'), new RegExp(`Healed at 30.000 s${said.source}`));
    assert.equal(await page.locator('h1 .ok').count() === 0, between.includes('loss'));
  }
});

test('a delete is labelled as one', async ({open}) => {
  const page = await open(pageOf(play('delete.lab', 'nodes 2\nput n1 "cart" ""\nat 5s delete n2 "cart"\nat 10s expect causal\n')));
  await page.evaluate(() => {
    const pens = CanvasRenderingContext2D.prototype, {fillText} = pens;
    window.texts = new Set();
    pens.fillText = function (text, ...place) {
      texts.add(text);
      fillText.call(this, text, ...place);
    };
  });
  await page.setViewportSize({width: 1400, height: 800});
  await page.waitForFunction(() => texts.has('cart') && texts.has('delete cart'));
});

test('keys, exchanges, a silent peer and a forgotten clock', async ({open}) => {
  const folder = play('loop.lab', `nodes 2
push off
persistence off
at 5s link loss 100% for 1s
put n1 "<b>cart" "milk"
at 20s kill n2
expect member n2 silent within 1m
start n2
`), page = await open(`${pageOf(folder)}#n1:1`);
  assert.match(await textOf(page, '#chosen'), /key <b>cart\s+milk[^]*n2 from n1 by exchange/);
  const recorded = fs.readFileSync(path.join(folder, 'exchanges.jsonl'), 'utf8').trim().split('\n').map(line => JSON.parse(line));
  assert.deepEqual(await page.evaluate(() => diagram.picture.exchanges.map(({time, took, node, peer}) => [time, time + took, node.name, peer.name])),
                   recorded.map(line => [line.time_ms, line.answered_ms ?? line.time_ms, line.node, line.peer]));
  for (const isOn of [false, true, false]) {
    assert.equal(await isPainted(page, 'arrows', '0a7570'), isOn);
    assert.equal(await page.evaluate(() => diagram.picture.events[0].arrivals[1].departure >= 6000), isOn);
    await page.getByRole('button', {name: 'exchanges'}).click();
  }
  assert.match(await page.locator('#overview').textContent(), /n1: calls n2 silent[^]*n2: forgot its clock/);
});

test('older results show the same faults', async ({open}) => {
  const old = path.join(__dirname, '../released/c4533f6/lab'), page = await open('about:blank');
  for (const folder of [old, play('faults.lab', fs.readFileSync(path.join(old, 'script.lab')))]) {
    await page.goto(pageOf(folder));
    assert.deepEqual(await page.evaluate(() => [
      ...diagram.picture.partitions.map(({from, to, sides}) => `${from} ${to} ${sides}`),
      ...diagram.picture.cuts.map(({from, to, sender, receiver}) => `${from} ${to} ${sender.name}>${receiver.name}`),
      ...diagram.picture.nodes.flatMap(node => node.downs.map(({from, to, text}) => `${from} ${to} ${node.name} ${text}`)),
    ].sort()), [
      '2000 3000 db stopped', '5000 8000 1,0,1', '6000 7000 web-1>db', '7000 8000 db>web-1', '7000 8000 db>web-2',
      '7000 8000 web-1>db', '7000 8000 web-2>db', '8000 9000 web-2 paused', '9000 10000 db killed',
    ]);
    assert.deepEqual([await lackingAt(page, 9500), await lackingAt(page, Infinity)], [[0, 0, 1], [0, 0, 0]]);
  }
});

test('a run without events, and events that were seen before their writer showed them', async ({open}) => {
  const page = await open(pageOf(play('empty.lab', 'nodes 1\n')));
  for (const key of ['Tab', 'ArrowDown', 'Enter', 't', '+']) await page.keyboard.press(key);
  assert(await widthInView(page) < 1);
  await page.goto(pageOf(madeUp(['a', 'b', 'relay'], [
    {time_ms: 1, what: 'published', node: 'a', event: 'a:1', hash: hashOf(1), data: 'question', clock: {a: 1}},
    {time_ms: 5, what: 'delivered', node: 'a', event: 'b:1', hash: hashOf(2), from: 'relay'},
    {time_ms: 6, what: 'delivered', node: 'b', event: 'a:1', hash: hashOf(1)},
    {time_ms: 7, what: 'published', node: 'b', event: 'b:1', hash: hashOf(2), data: 'answer', clock: {a: 1, b: 1}},
    {time_ms: 8, what: 'delivered', node: 'relay', event: 'b:1', hash: hashOf(2), from: 'b'},
    {time_ms: 9, what: 'delivered', node: 'a', event: 'b:2', hash: hashOf(3), data: 'last words', clock: {a: 1, b: 2}},
  ])));
  assert.deepEqual(await page.evaluate(() => diagram.picture.nodes.map(node => node.deliveries.map(({time, event}) => `${time} ${event.text}`))),
                   [['1 question', '5 answer', '9 last words'], ['5 question', '5 answer', '9 last words'], ['8 answer']]);
  assert.equal(await page.evaluate(() => diagram.picture.findNamed('b:1').routeTo(diagram.picture.nodes[0]).length), 2);
});

test('text stays text', async ({open}) => {
  const markup = '</script></noscript><img src=x> &lt; {{DATA}}', name = '<img src=y>&amp;{{SUMMARY}}', seed = '18446744073709551614';
  const url = pageOf(play(`${name}.lab`, `nodes 2
partition n1 | n2
at 20s publish n1 "${markup} Grüße 🙂\\x00\\xe2\\x80\\xae"
at 21s publish n1 "\\xff<"
expect no-loss
expect values n1 "${markup}" "x"
`, {code: 1, seed}));
  const page = await open(`${url}#n1:1,n1:2`);
  await page.mouse.move(...await placeOf(page, 'n1:1'));
  assert.equal(await page.title(), `✗ ${name}`);
  assert.deepEqual(await page.locator('#chosen .text').allInnerTexts(), [`${markup} Grüße 🙂··`, '0xff3c']);
  for (const [selector, text] of [['.tip', markup], ['#checks', markup], ['h1', name], ['#again', name], ['header', seed]]) {
    assert((await textOf(page, selector)).includes(text), selector);
  }
  const plain = await open(url, {javaScriptEnabled: false});
  assert((await textOf(plain, 'pre')).includes(markup));
  for (const each of [page, plain]) assert.equal(await each.evaluate(() => document.images.length), 0);
});

run();
