// Scales turn a time into a share of the whole width, from 0 to 1, and back.

const FEW_MOMENTS = 120;    // Up to here a diagram starts with stretched time.
const MANY_MOMENTS = 1000;  // From here on stretching gains nothing.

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
  const multiples = step => Array.from({length: Math.floor(to / step) - Math.ceil(from / step) + 1},
                                       (_, i) => (Math.ceil(from / step) + i) * step);
  const room = (time, step) => Math.abs(view.x(time + step) - view.x(time));
  if (!view.isStretched) return multiples(TICK_STEPS.findLast(step => room(from, step) >= gap) ?? to - from);
  const offer = time => {
    if (ticks.every(tick => room(tick, time - tick) > gap)) ticks.push(time);
  };
  for (const {time} of during(view.picture.statements, from, to)) offer(time);
  for (const step of TICK_STEPS.filter(step => (to - from) / step <= 4000)) {
    multiples(step).filter(time => Math.min(room(time, step), room(time, -step)) > 30).forEach(offer);
  }
  return ticks;
}
