// Draws the line of each node, with what it lacks and what was done to it.

function drawPartitions(pen, view) {
  for (const partition of view.picture.partitions) {
    const from = view.x(partition.from), to = view.x(partition.to);
    view.rows.forEach((node, row) => {
      const side = partition.sides[node.index];
      if (side > 0) pen.boxes([[from, view.top + row * view.lane, to - from, view.lane + 0.5]], `side-${(side - 1) % 3}`);
    });
    const walls = wallsOf(view.rows, partition).map(row => view.top + row * view.lane);
    pen.lines(walls.map(y => [from, y, to, y]), 'wall', {width: view.isRoomy ? 1.5 : 1});
  }
}

// Dashes stand beside the node that most of the cuts are about, on the side of the other node.
function drawCuts(pen, view) {
  const {cuts, nodes} = view.picture, involved = nodes.map(() => 0), dashes = new Map();
  for (const {sender, receiver} of cuts) {
    involved[sender.index]++;
    involved[receiver.index]++;
  }
  for (const {from, to, sender, receiver} of cuts) {
    const [near, far] = involved[receiver.index] > involved[sender.index] ? [receiver, sender] : [sender, receiver];
    const y = Math.round(view.y(near) + Math.sign(view.y(far) - view.y(near)) * view.lane / 2) + 0.5;
    dashes.set(`${from} ${to} ${y}`, [clamp(view.x(from), 0, view.width), y, clamp(view.x(to), 0, view.width), y]);
  }
  pen.lines(dashes.values(), 'wall', {dash: [5, 4], alpha: dashes.size > 8 ? 0.4 : 1});
}

function drawAxis(pen, view, tickText) {
  pen.font(11);
  for (const time of ticksOf(view, pen.widthOf(tickText(Math.floor(view.lastTime / 1000) * 1000 + 888)) + 10)) {
    const x = view.x(time), text = tickText(time);
    pen.lines([[x, view.top, x, view.bottom + 4], [x, view.curveTop, x, view.curveBottom]], 'grid');
    pen.text(text, Math.min(x, view.width - pen.widthOf(text) / 2), view.bottom + 18, 'soft', 'center');
  }
}

function drawNames(pen, view) {
  const every = Math.ceil(8 / view.lane), size = clamp(view.lane * every * 0.9, 8, 12.5);
  pen.font(size, 600);
  for (const node of view.rows.filter((_, row) => row % every === 0)) {
    pen.text(pen.fit(node.name, view.left - 12), view.left - 12, view.y(node) + size * 0.35, node.outAt <= view.lastTime ? 'soft' : 'ink', 'right');
  }
}

// lacked: how many events the node lacks in each pixel.
function drawLane(pen, view, node, lacked) {
  const y = view.y(node);
  if (view.isRoomy) drawSwelling(pen, view, y, lacked);
  else drawShading(pen, view, y, lacked);
  const out = node.outAt < Infinity ? clamp(view.x(node.outAt), view.left, view.right) : view.right, width = view.isRoomy ? 1.5 : 0.7;
  if (view.lane >= 4) pen.lines([[view.left, y, out, y]], 'lane', {width});
  if (out < view.right) pen.lines([[out, y, view.right, y]], 'lane', {width, dash: [1.5, 5]});
  for (const down of node.downs) {
    pen.opacity = down.from >= node.outAt ? 0.35 : 1;
    drawDown(pen, view, y, down);
  }
  pen.opacity = 1;
}

// Routine ones are small and grey.
function drawNotices(pen, view) {
  const notices = view.rows.flatMap(node => view.visible(node.notices).filter(({label}) => !label).map(notice => ({...notice, node})));
  const verbs = countBy(notices, verbOf);
  for (const notice of notices) {
    const isRoutine = verbs.get(verbOf(notice)) > Math.max(ROUTINE, view.rows.length), full = Math.min(5, view.lane / 2);
    const size = isRoutine ? full / 2 : full, x = view.x(notice.time), y = view.y(notice.node) + 1.8 * full;
    pen.area([[x, y - 0.8 * size], [x + size, y + 0.8 * size], [x - size, y + 0.8 * size]], isRoutine ? 'down' : 'notice');
  }
}

// A restore and the end of a membership get a post across the line, and their name where it fits.
function drawTurningPoints(pen, view) {
  const half = clamp(view.lane * 0.4, 5, 20), named = [];
  pen.font(11.5, 650);
  for (const node of view.rows) {
    for (const {time, label} of view.visible(node.notices).filter(notice => notice.label)) {
      const [x, y] = view.place({time, node}), width = pen.widthOf(label), left = x + 5 + width < view.right ? x + 5 : x - 5 - width;
      pen.lines([[x, y - half, x, y + half]], 'future', {width: 3});
      if (named.some(other => Math.abs(other.y - y) < 13 && Math.abs(other.left - left) < 60)) continue;
      named.push({left, y});
      pen.text(label, left, y + (view.lane >= 40 ? 26 : 4), 'future');
    }
  }
}

function drawFolds(pen, view) {
  pen.font(10.5);
  for (const fold of view.folds) {
    const from = clamp(view.x(fold.from), view.left, view.right), to = clamp(view.x(fold.to), view.left, view.right);
    if (to - from < 1) continue;
    pen.boxes([[from, view.top, to - from, view.bottom - view.top], [from, view.curveTop, to - from, view.curveHeight]], 'grid');
    pen.lines([from, to].map(x => [x, view.top, x, view.bottom]), 'lane', {dash: [2, 3]});
    const ms = fold.to - fold.from, text = `${ms < 120000 ? duration(ms) : `${Math.round(ms / 60000)} min`} quiet`;
    pen.text(text, Math.min((from + to) / 2, view.width - pen.widthOf(text) / 2), view.bottom + 32, 'soft', 'center');
  }
}

function drawSwelling(pen, view, y, lacked) {
  const most = view.picture.mostLacking, widest = Math.min(view.lane * 0.42, 17, 3 + 2 * most);
  const edge = sign => Array.from(lacked, (events, pixel) =>
    [view.left + pixel, y + sign * (events && Math.max(2.5, widest * events / most))]);
  pen.area([...edge(-1), ...edge(1).reverse()], 'band');
}

function drawShading(pen, view, y, lacked) {
  const shades = lacked.map(events => Math.round(24 * events / view.picture.mostLacking));
  const height = view.lane >= 4 ? view.lane - 1 : view.lane;
  for (let from = 0, to = 0; from < shades.length; from = to) {
    while (to < shades.length && shades[to] === shades[from]) to++;
    const box = [view.left + from, y - height / 2, to - from, height];
    if (shades[from] > 0) pen.boxes([box], 'lack', 0.08 + 0.025 * shades[from]);
  }
}

function drawDown(pen, view, y, down) {
  const from = Math.max(view.x(down.from), view.left), to = Math.min(view.x(down.to), view.right);
  if (to < from) return;
  const height = Math.min(24, view.lane * 0.8), top = y - height / 2, hatching = [];
  for (let x = from - height; x < to; x += 5) hatching.push([x, top + height, x + height, top]);
  pen.within([from, top, to - from, height], () => pen.lines(hatching, 'down'));
  const ends = [down.from, down.to].filter(time => time < view.picture.end).map(time => view.x(time));
  pen.lines(ends.map(x => [x, top, x, top + height]), 'ink', {width: view.isRoomy ? 1.5 : 1});
}

// These lie on top of all paths, at the first place in their span where they hide no event.
function drawDownLabels(pen, view) {
  pen.font(11);
  for (const node of view.isRoomy ? view.rows : []) {
    const y = view.y(node), dots = node.downs.length > 0 ? view.visible(node.written).map(event => view.x(event.time)) : [];
    for (const down of node.downs) {
      const width = pen.widthOf(down.text) + 8, to = Math.min(view.x(down.to), view.right);
      let left = Math.max(view.x(down.from), view.left) + 12;
      for (const x of dots) if (x > left - 12 && x < left + width + 12) left = x + 12;
      if (left + width + 4 > to) continue;
      pen.opacity = down.from >= node.outAt ? 0.35 : 1;
      pen.boxes([[left, y - 8, width, 16]], 'ground');
      pen.text(down.text, left + 4, y + 4, 'ink');
    }
  }
  pen.opacity = 1;
}
