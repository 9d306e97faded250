// The live page of real nodes.
//
//     GOSSIP_PLAYERS=build/tests/benchmarks/benchmark_page node live.js GOSSIP [PART OF A TEST'S NAME]
'use strict';
const assert = require('node:assert/strict');
const {execFileSync, spawn} = require('node:child_process');
const {once} = require('node:events');
const fs = require('node:fs');
const http = require('node:http');
const path = require('node:path');
const {setTimeout: pause} = require('node:timers/promises');
const {test, run, gossip, scratch} = require('./harness');

// An address of this process alone: nobody takes the port while a node restarts.
const LOOPBACK = `127.${64 + (process.pid >> 16) % 64}.${process.pid >> 8 & 255}.${process.pid & 255}`;
const PHONE = {viewport: {width: 390, height: 844}, hasTouch: true, isMobile: true};
const children = [];

process.prependListener('exit', () => children.forEach(child => child.kill('SIGKILL')));

const command = (verb, name, ...more) => execFileSync(gossip, [verb, '--dir', name, ...more], {cwd: scratch, stdio: 'pipe'});
const shows = (page, selector, hasText) => page.locator(selector, {hasText}).first().waitFor();
const drawn = page => page.evaluate(() => livePage.timeline.picture.events.map(event => event.name));

async function launch(program, words, logName) {
  const log = path.join(scratch, logName);
  const child = spawn(program, words, {cwd: scratch, stdio: ['ignore', 'ignore', fs.openSync(log, 'w')]});
  children.push(child);
  child.unref();
  for (; child.exitCode === null && child.signalCode === null; await pause(20)) {
    const ready = / address=(\S+).* page=(http:\/\/(\S+)\/) /.exec(fs.readFileSync(log, 'utf8'));
    if (ready) return {child, address: ready[1], url: `${command('page', words.includes('--dir') ? words[words.indexOf('--dir') + 1] : 'node')}`.trim(), bare: ready[2], port: ready[3]};
  }
  throw new Error(fs.readFileSync(log, 'utf8'));
}

async function start(name, {join, port = `${LOOPBACK}:0`} = {}) {
  if (!fs.existsSync(path.join(scratch, name))) command('init', name, '--name', name, ...join ? ['--cluster', `${join.name}/cluster.key`] : []);
  const words = ['node', '--dir', name, '--listen', `${LOOPBACK}:0`, '--page', port, '--period', '100'];
  return {name, ...await launch(gossip, join ? [...words, '--join', join.address] : words, `${name}.log`)};
}

async function kill({child}) {
  child.kill('SIGKILL');
  await once(child, 'exit');
}

async function pointAt(page, name) {
  await page.mouse.move(...await page.evaluate(wanted => {
    const {view, picture, plot} = livePage.diagram, [x, y] = view.place(picture.findNamed(wanted));
    return [x + plot.getBoundingClientRect().x, y + plot.getBoundingClientRect().y];
  }, name));
}

test('three nodes: events, their relation, and who lags', async ({open}) => {
  const ada = await start('ada'), bob = await start('bob', {join: ada}), cleo = await start('cleo', {join: ada});
  const page = await open(ada.url);
  await shows(page, '#summary', 'both peers answer');
  for (const [{name}, text] of [[ada, 'add book'], [bob, 'add pen'], [cleo, 'add lamp']]) {
    command('publish', name, text);
    command('wait', name, 'received', `${name}:1`, '--by', '2');
    await shows(page, '#events', text);
  }
  await shows(page, '#clock', '{ada:1 bob:1 cleo:1}');
  await shows(page, '#events', '{ada:1 bob:1}');
  assert.ok(await page.evaluate(() => livePage.diagram.view.isStretched));
  assert.deepEqual(await page.evaluate(() => {
    const {view, picture} = livePage.diagram, drawn = [];
    const note = (text, x, y, colour) => drawn.push({text, x, colour});
    const pen = {font() {}, widthOf: text => text.length, text: note, stress: note};
    drawClocks(pen, view, [[picture.findNamed('bob:1')]]);
    return drawn.map(({text, x, colour}) => [text, Math.round(x - drawn[0].x), colour]);
  }), [['{ada:1 bob:1}', 0, 'soft'], ['bob:1', 7, 'ink']]);
  assert.equal(await page.evaluate(() => sortedClock([...'abcde'].map(name => ({name})), [1, 1, 1, 1, 2], 4, 'e')), '{e:2 a:1 b:1 +2}');
  assert.ok(await page.evaluate(() => liveMomentsOf({start: 0, end: 1e5, events: Array.from({length: 79}, (_, time) => ({time}))})));
  await kill(cleo);
  command('put', 'bob', 'cart/ann', 'book, pen');
  await shows(page, '#members tr:first-child', /^cleounheard1.*does not answer/);
  await shows(page, '#summary', '1 of 2 peers');
  assert.equal(await page.evaluate(() => livePage.timeline.picture.nodes.find(node => node.name === 'cleo').lacking.at(-1).count), 1);

  await page.click('#hold');
  await pointAt(page, 'ada:1');
  await page.mouse.down();
  await page.mouse.up();
  await shows(page, '#chosen', '0 before it, 3 after it');
  await pointAt(page, 'cleo:1');
  await shows(page, '.tip', 'ada:1 before cleo:1');
  command('publish', 'ada', 'pay');
  await shows(page, '#members tr:first-child', /^cleounheard2/);
  assert.deepEqual(await drawn(page), ['ada:1', 'bob:1', 'cleo:1', 'bob:2']);
  await page.click('#hold');
  await shows(page, '#showing', /The last .*: 5 events/);

  const phone = await open(ada.url, PHONE);
  await shows(phone, '#showing', '5 events');
  assert.equal(await phone.evaluate(() => document.documentElement.scrollWidth), PHONE.viewport.width);
});

test('four machines, two new keys, and one that lags', async ({open}) => {
  const office = await start('office'), shops = [];
  for (const name of ['east', 'north', 'west']) shops.push(await start(name, {join: office}));
  const write = name => command('put', name, '--received-by', '3', '--timeout', '60s', `till/${name}`, 'open');
  const renew = async ({name, child}) => {
    child.kill();
    await once(child, 'exit');
    command('renew', name, 'node', '--cluster', 'office/cluster.key');
    await start(name, {join: office});
    command('publish', name, `${name} has a new key`);
  };
  for (const {name} of [office, ...shops]) write(name);
  await kill(shops[2]);
  await renew(shops[0]);
  const page = await open(office.url);
  await shows(page, '#events', 'east has a new key');
  await renew(shops[1]);
  await shows(page, '#events', 'north has a new key');
  await shows(page, '#summary', '1 of 3 peers');
  await shows(page, '#warnings', 'west is unheard');
  await shows(page, '#rates', 'healthwarning');
  assert.match(String(command('top', 'office')), /health +warning/);
  assert.equal(await page.locator('#members tr').count(), 4);
  assert.equal(await page.isVisible('#former'), false);
  const lanes = await page.evaluate(() => livePage.diagram.view.rows.map(({name, index, written}) =>
    [name, new Set(written.map(event => event.author)).size, livePage.diagram.lacking[index].mean[0]]));
  assert.deepEqual(lanes.sort(), [['east', 2, NaN], ['north', 2, NaN], ['office', 1, NaN], ['west', 1, NaN]]);

  command('remove', 'office', 'west');
  await shows(page, '#former', '1 former member');
  assert.equal(await page.locator('#members tr').count(), 3);
});

test('concurrent puts of a key are shown as a conflict', async ({open}) => {
  const ada = await start('ada2'), bob = await start('bob2', {join: ada});
  command('put', 'ada2', '--received-by', '1', 'cart', 'empty');
  await kill(bob);
  command('put', 'ada2', 'cart', 'book');
  await kill(ada);
  const apart = await launch(gossip, ['node', '--dir', 'bob2', '--listen', `${LOOPBACK}:0`, '--page', `${LOOPBACK}:0`, '--alone-after', '1ms'], 'bob2.log');
  command('put', 'bob2', 'cart', 'pen');
  command('put', 'bob2', 'other', 'lamp');
  await start('ada2', {join: {...apart, name: 'bob2'}});
  const page = await open(apart.url);
  await shows(page, '#events', '(conflicts with bob2:1) put cart = book');
  await shows(page, '#events', '(conflicts with ada2:2) put cart = pen');
  assert.equal(await page.locator('#events tr', {hasText: 'conflicts'}).count(), 2);
  assert.ok(await page.locator('#events td', {hasText: 'put cart = pen'}).evaluate(cell => cell.scrollWidth <= cell.clientWidth));
});

test('text stays text', async ({open}) => {
  const node = await start('__proto__'), markup = '</script><img src=x onerror=alert(1)>&amp;"';
  command('publish', node.name, `${markup}\u202e\x1b`);
  const page = await open(node.url), text = `${markup}\\xe2\\x80\\xae\\x1b`;
  await shows(page, '#events', text);
  await page.locator('.plot').press('ArrowRight');
  await page.keyboard.press('Enter');
  await shows(page, '#chosen', text);
  assert.equal(await page.locator('img').count(), 0);
  assert.equal(await page.title(), '__proto__: no peers');
});

test('it says when the node is lost, and goes on after a restart', async ({open, errors}) => {
  let node = await start('n1');
  command('publish', 'n1', 'before');
  const page = await open(node.url);
  await shows(page, '#events', 'before');
  await kill(node);
  await shows(page, '#lost', 'The node does not answer. This is how it was at');
  assert.equal(await page.title(), 'n1: no contact');
  node = await start('n1', node);
  command('publish', 'n1', 'after');
  await shows(page, '#events', 'after');
  assert.deepEqual(await drawn(page), ['n1:1', 'n1:2']);
  assert.equal(await page.locator('#events tr').count(), 2);
  assert.equal(await page.textContent('#lost'), '');
  assert.equal(await page.evaluate(() => livePage.timeline.picture.nodes[0].downs.some(down => down.text === 'restart')), true);

  await kill(node);
  const other = await start('other', node);
  await shows(page, '#lost', 'run `gossip page`');
  await page.goto(other.url);
  await shows(page, '#node', 'other');
  assert.deepEqual(await drawn(page), []);
  assert.deepEqual(errors.splice(0).filter(error => !/net::ERR_|403/.test(error)), []);
});

test('the secret becomes a cookie, also under the path of a proxy', async ({open, errors}) => {
  const node = await start('guarded'), second = await start('second');
  const proxy = http.createServer((request, response) => {
    http.get(node.bare + request.url.replace('/nodes/a/', ''), {headers: request.headers}, answer => {
      answer.pipe(response.writeHead(answer.statusCode, answer.headers));
    }).on('error', () => response.destroy());
  }).listen(0, LOOPBACK).unref();
  await once(proxy, 'listening');
  const outer = `http://${LOOPBACK}:${proxy.address().port}/nodes/a/`;
  const page = await open(outer + new URL(node.url).search);
  await shows(page, '#node', 'guarded');
  assert.equal(page.url(), outer);
  await page.goto(second.bare);
  await shows(page, 'body', 'run `gossip page`');
  await page.goto(second.url);
  await shows(page, '#node', 'second');
  assert.equal(await page.evaluate(() => document.cookie), '');
  await page.goto(outer);
  await shows(page, '#node', 'guarded');
  assert.deepEqual(errors.splice(0).filter(error => !error.includes('403')), []);
});

// Runs in the page. Returns how many objects it holds after 400, and after 800 answers.
function playAnswers([perAnswer, isPaused]) {
  const reach = root => {
    const seen = new Set([root]);
    for (const item of seen) {
      for (const part of item instanceof Map ? item.values() : Object.values(item)) if (part instanceof Object) seen.add(part);
    }
    return seen.size;
  };
  const first = livePage.last, timeline = new Timeline(), sizes = [];
  if (isPaused) document.getElementById('hold').click();
  for (let second = 1; second <= 800; second++) {
    const time_ms = first.time_ms + 1000 * second;
    const events = Array.from({length: perAnswer}, (_, i) => second * perAnswer + i).map(seq => ({author: 0, seq, time_ms, clock: [seq], text: ''}));
    const answer = {
        ...first,
        time_ms,
        events,
        members : [ {
            ...first.members[0],
            level : 'bad',
            lacks : second,
            shown_as : second % 2 ? 'unheard' : 'self'
        } ]
    };
    if (isPaused) livePage.take(answer);
    else timeline.add(answer);
    if (second % 400 === 0) sizes.push(reach([timeline, livePage.timeline, livePage.waiting]));
  }
  livePage.last = first;
  return [...sizes, timeline.picture.events.length];
}

test('memory is bounded', async ({open}) => {
  const page = await open((await start('quiet')).url);
  await shows(page, '#showing', '0 events');
  for (const [perAnswer, isPaused, kept] of [[1, false, 301], [12, false, 3000], [1, true, 0]]) {
    const [early, late, events] = await page.evaluate(playAnswers, [perAnswer, isPaused]);
    assert.deepEqual([late, events], [early, kept]);
  }
});

test('a walk through the values', async ({open}) => {
  const node = await start('shop'), markup = '<img src=x onerror=alert(1)>\nline 2';
  const rows = Array.from({length: 5000}, (_, number) => `price/${String(number).padStart(4, '0')},${number}\n`);
  fs.writeFileSync(path.join(scratch, 'prices.csv'), `key,value\n${rows.join('')}`);
  fs.writeFileSync(path.join(scratch, 'bytes'), Buffer.from([0x41, 0xff, 0x00]));
  command('load', 'shop', 'prices.csv');
  for (const words of [['config/db/pool', '10'], ['config/<b>[a]*&#', markup], ['config/logo', '--file', 'bytes']]) command('put', 'shop', ...words);
  const {context} = JSON.parse(command('get', 'shop', 'config/db/pool', '--json'));
  for (const value of ['20', '50']) command('put', 'shop', 'config/db/pool', value, '--context', context);
  const page = await open(node.url), names = () => page.locator('#keys a').allTextContents();
  const follow = async (name, said) => {
    await page.locator('#keys a', {hasText: name}).click();
    await shows(page, '#browser', said);
  };
  await shows(page, '#rates div:has-text("in conflict")', '1');
  await page.click('#to-values');
  await shows(page, '#listed', '2 names');
  assert.deepEqual(await names(), ['config/', 'price/']);
  await follow('config/', '3 names');
  await follow('<b>[a]*&#', 'line 2');
  assert.deepEqual([await page.textContent('#key figure pre'), await page.locator('#browser img, #browser b').count()], [markup, 0]);
  await follow('logo', 'A\\xff\\x00');
  await follow('db/', 'different values');
  await follow('pool', '2 values, whose writers');
  assert.deepEqual(await page.locator('#key figure pre').allTextContents(), ['50', '20']);
  assert.deepEqual(await page.locator('#key td:nth-child(3)').allTextContents(), ['present', 'present', 'replaced']);
  for (const options of [undefined, {...PHONE, colorScheme: 'dark'}]) {
    const linked = await open(node.url, options);
    await linked.goto(page.url());
    await shows(linked, '#key', '2 values, whose writers');
  }
  await page.click('#trail a');
  await follow('price/', 'The first 200 names');
  await page.click('#more');
  await shows(page, '#listed', 'The first 400 names');
  assert.equal((await names())[399], '0399');
  await page.goBack();
  await shows(page, '#listed', '2 names');
  for (const [text, name] of [['4999', 'price/4999'], ['[a]*', 'config/<b>[a]*&#']]) {
    await page.fill('#search', text);
    await shows(page, '#keys', name);
    assert.deepEqual(await names(), [name]);
  }
  await page.fill('#search', '');
  await shows(page, '#listed', '2 names');
  await page.check('#only-conflicts');
  await shows(page, '#keys', 'config/db/pool');
  for (const [method, target, status] of [['PUT', 'value?key=k', 405], ['POST', 'add?key=k&amount=1', 405], ['GET', 'status', 404]])
    assert.equal((await page.request.fetch(`${node.bare}v1/${target}`, {method})).status(), status);
  await page.route('**/v1/keys?*', route => route.fulfill({body: '{"key":"a"}\n{"ke'}));
  await page.click('#reload');
  await shows(page, '#listed', 'not complete');
});

test('fifty peers and a thousand events a second, dark', async ({open}) => {
  const {url} = await launch(path.resolve(process.env.GOSSIP_PLAYERS), [gossip, '600', '10'], 'node.log');
  const page = await open(url, {colorScheme: 'dark'});
  await shows(page, '#summary', 'all 50 peers answer');
  await shows(page, '#showing', /a sample of ([5-9]|\d,\d)\d\d events/);
  assert.equal(await page.locator('#members tr').count(), 51);
  assert.equal(await page.evaluate(() => getComputedStyle(document.body).backgroundColor), 'rgb(20, 23, 27)');
  await page.locator('.plot').press('ArrowRight');
  await page.keyboard.press('Enter');
  await shows(page, '#chosen', 'after it, 0 concurrent');  // The players write in turn.
});

run();
