// Scales turn a time into a share of the whole width, from 0 to 1, and back.

const FEW_MOMENTS = 120;    // Up to here a diagram starts with stretched time.
const MANY_MOMENTS = 1000;  // From here on stretching gains nothing.
const FOLDS = {most: 4, leastMs: 1000, share: 0.05};

function evenScale({start, end}) {
  const length = Math.max(1, end - start);
  return {share: time => (time - start) / length, time: share => start + share * length};
}

// Every moment gets some room, so that 20 ms can be seen beside 20 s.
function stretchedScale(moments) {
  const weights = [0], length = moments.at(-1) - moments[0];
  for (let i = 1; i < moments.length; i++) weights.push(weights[i - 1] + 2 + Math.log1p((moments[i] - moments[i - 1]) / 4));
  const shares = weights.map((weight, i) => 0.75 * weight / weights.at(-1) + 0.25 * (moments[i] - moments[0]) / length);
  return {share: time => interpolate(moments, shares, time), time: share => interpolate(shares, moments, share)};
}

// The moments of the live page are those of its events. Null if they are none, or too many.
function liveMomentsOf({start, end, events}) {
  if (events.length === 0 || events.length > MANY_MOMENTS || end <= start) return null;
  return [...new Set([start, end, ...events.map(({time}) => clamp(time, start, end))])].sort((a, b) => a - b);
}

// The long times in which nothing happens but routine: {from, to}, in order.
function quietsOf(picture) {
  const {start, end, nodes} = picture, length = Math.max(1, end - start), parts = [], gaps = [];
  const note = time => {
    const part = parts[Math.floor((time - start) / length * 4096)] ??= {first: time, last: time};
    part.first = Math.min(part.first, time);
    part.last = Math.max(part.last, time);
  };
  const verbs = countBy(picture.statements, verbOf), rare = picture.statements.filter(statement => verbs.get(verbOf(statement)) <= ROUTINE);
  for (const list of [[{time: start}, {time: end}], rare, picture.checks, ...nodes.map(node => node.deliveries)]) for (const {time} of list) note(time);
  for (const {from, to} of [...picture.partitions, ...picture.cuts, ...nodes.flatMap(node => node.downs)]) [from, to].forEach(note);
  parts.filter(Boolean).forEach(({first}, i, all) => i > 0 && gaps.push({from: all[i - 1].last, to: first}));

  // The longest go first, as long as each would take a fifth of the width that is left.
  let busy = length;
  const quiets = [];
  for (const {from, to} of gaps.sort((a, b) => (b.to - b.from) - (a.to - a.from)).slice(0, FOLDS.most)) {
    if (to - from < Math.max(FOLDS.leastMs, busy / 5)) break;
    quiets.push({from, to});
    busy -= to - from;
  }
  const margin = Math.max(1, busy / 100);
  return quiets.map(({from, to}) => ({from: from + margin, to: to - margin})).sort((a, b) => a.from - b.from);
}

// Each fold takes a narrow strip, and time is even between them.
function foldedScale({start, end}, folds) {
  const times = [start, ...folds.flatMap(({from, to}) => [from, to]), end], shares = [0];
  const busy = folds.reduce((left, {from, to}) => left - (to - from), end - start), room = 1 - folds.length * FOLDS.share;
  for (let i = 1; i < times.length; i++) shares.push(shares[i - 1] + (i % 2 ? room * (times[i] - times[i - 1]) / busy : FOLDS.share));
  return {share: time => interpolate(times, shares, time), time: share => interpolate(shares, times, share)};
}

function interpolate(xs, ys, x) {
  const high = clamp(firstIndex(xs, knot => knot > x), 1, xs.length - 1), low = high - 1;
  return ys[low] + (ys[high] - ys[low]) * (x - xs[low]) / (xs[high] - xs[low]);
}

// The times at which something happens, in order; null if they are too many.
function momentsOf(picture) {
  const moments = new Set([picture.start, Math.max(picture.end, picture.start + 1)]);
  for (const list of [picture.statements, picture.checks, ...picture.nodes.map(node => node.deliveries)]) {
    for (const {time} of list) if (moments.add(time).size > MANY_MOMENTS) return null;
  }
  return [...moments].sort((a, b) => a - b);
}

const TICK_STEPS = [1e10, 1e9, 1e8, 36e6, 72e5, 18e5, 6e5, 3e5, 6e4, 3e4, 1e4, 5000, 1000, 500, 100, 50, 10, 5, 1];

// Times to label, at least gap pixels apart. In stretched time, statements come first.
function ticksOf(view, gap) {
  const from = view.firstTime, to = view.lastTime, ticks = [];
  const multiples = (step, first = from, last = to) => Array.from({length: Math.floor(last / step) - Math.ceil(first / step) + 1},
                                                                  (_, i) => (Math.ceil(first / step) + i) * step);
  const room = (time, step) => Math.abs(view.x(time + step) - view.x(time));
  if (!view.isStretched && view.folds.length === 0) return multiples(TICK_STEPS.findLast(step => room(from, step) >= gap) ?? to - from);
  const offer = time => {
    if (ticks.every(tick => room(tick, time - tick) > gap)) ticks.push(time);
  };
  if (view.folds.length > 0) {
    const edges = [from, ...view.folds.flatMap(fold => [fold.from, fold.to]), to].map(time => clamp(time, from, to));
    for (let i = 0; i < edges.length; i += 2) {
      const [first, last] = [edges[i], edges[i + 1]], pace = room(first, last - first) / (last - first);
      const even = pace ? multiples(TICK_STEPS.findLast(step => step * pace > gap) ?? to, first, last) : [];
      (even.length > 0 ? even : pace ? [Math.round(last)] : []).forEach(offer);
    }
    return ticks;
  }
  for (const {time} of during(view.picture.statements, from, to)) offer(time);
  for (const step of TICK_STEPS.filter(step => (to - from) / step <= 4000)) {
    multiples(step).filter(time => Math.min(room(time, step), room(time, -step)) > 30).forEach(offer);
  }
  return ticks;
}
