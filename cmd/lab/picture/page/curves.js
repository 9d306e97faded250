// Draws one of the curves below the lanes, on the same time.

const CURVES = {
  lacking: {draw: drawLackingCurves, isOffered: () => true},
  latency: {draw: drawLatency, isOffered: picture => picture.nodes.length > 1},
  datagrams: {draw: (pen, view) => drawTraffic(pen, view, 'datagrams'), isOffered: picture => picture.traffic.length > 0},
  bytes: {draw: (pen, view) => drawTraffic(pen, view, 'bytes'), isOffered: picture => picture.traffic.length > 0},
};

function roughly(number) {
  const [unit, suffix] = number >= 1e6 ? [1e6, ' M'] : number >= 1e4 ? [1e3, ' k'] : [1, ''];
  return unit === 1 ? count(number) : Number((number / unit).toPrecision(3)) + suffix;
}

// Returns where the title ends.
function drawCurveFrame(pen, view, title, colour, highest) {
  pen.font(11);
  pen.text(highest, view.left - 10, view.curveTop + 8, 'soft', 'right');
  pen.text('0', view.left - 10, view.curveBottom + 4, 'soft', 'right');
  pen.text(pen.fit(title, view.width - view.left), view.left, view.curveTop - 8, colour);
  return view.left + pen.widthOf(title);
}

// Splits a curve where its height is NaN.
function knownParts(points) {
  const parts = [[]];
  for (const point of points) {
    if (!Number.isNaN(point[1])) parts.at(-1).push(point);
    else if (parts.at(-1).length > 0) parts.push([]);
  }
  return parts.filter(part => part.length > 0);
}

// lacking: lackingByPixel() of each node. The curve of the node `stressed` stands out.
function drawLackingCurves(pen, view, lacking, stressed) {
  const peaks = view.picture.nodes.filter(node => !node.isHidden).map(node => {
    const {mean} = lacking[node.index], value = Math.max(...mean.map(value => value || 0));
    return {node, mean, value, pixel: mean.indexOf(value)};
  });
  const most = Math.max(1, Math.ceil(greatest(peaks, peak => peak.value) - 0.001));
  const y = value => view.curveBottom - Math.round(4 * view.curveHeight * value / most) / 4;
  for (const {node, mean} of peaks) {
    const style = node === stressed ? {width: 2.5} : {alpha: stressed ? 0.2 : peaks.length > 12 ? 0.35 : 0.8};
    for (const part of knownParts(Array.from(mean, (value, pixel) => [view.left + pixel, y(value)]))) pen.curve(part, 'lack', style);
  }
  drawHeals(pen, view, drawCurveFrame(pen, view, 'events that each node lacks', 'lack', roughly(most)));
  if (most > 3) drawPeakNames(pen, view, peaks.filter(peak => peak.value >= most / 5), y);
}

function drawPeakNames(pen, view, peaks, y) {
  const named = [];
  pen.font(11, 600);
  for (const peak of peaks.sort((a, b) => b.value - a.value)) {
    const isNear = other => Math.abs(other.pixel - peak.pixel) < 90 && y(peak.value) - y(other.value) < 14;
    const isOnCurveOf = other => Math.abs(y(other.mean[peak.pixel]) - y(peak.value)) < 6;
    if (named.length === 5 || named.some(isNear) || named.some(isOnCurveOf)) continue;
    named.push(peak);
    const name = shorten(peak.node.name, 20);
    pen.text(name, Math.min(view.left + peak.pixel + 5, view.right - pen.widthOf(name)), y(peak.value) + 13, 'lack');
  }
}

// Texts may stand to the right of free.
function drawHeals(pen, view, free) {
  const {heals} = view.picture, areMany = heals.length > 3, slowest = closest(heals, heal => -heal.took);
  for (const heal of heals.filter(({time, took}) => view.shows(time + took))) {
    const x = view.x(heal.time + heal.took);
    const text = `caught up ${duration(heal.took)} after the heal${areMany ? `, the slowest of ${heals.length}` : ''}`;
    const width = pen.widthOf(text), left = x + 5 + width < view.right ? x + 5 : x - 5 - width;
    pen.lines([[x, view.curveTop - 4, x, view.curveBottom]], 'ok', {dash: [3, 3]});
    if (left < free + 8 || (areMany && heal !== slowest)) continue;
    pen.text(text, left, view.curveTop - 8, 'ok');
    free = left + width;
  }
}

// How long events took to the other nodes, sorted.
function delaysOf(events) {
  const delays = [];
  for (const event of events) {
    for (const arrival of event.arrivals) {
      if (arrival && !arrival.isBound && arrival.node !== event.node) delays.push(Math.max(0, arrival.time - event.time));
    }
  }
  return Float64Array.from(delays).sort();
}

// The scale is logarithmic: a partition makes delays a thousand times longer.
function drawLatency(pen, view) {
  const columns = clustersOf(view, view.visible(view.picture.events), 3)
    .map(({x, events}) => ({x, delays: delaysOf(events)})).filter(({delays}) => delays.length > 0);
  const most = greatest(columns, ({delays}) => delays.at(-1)) || 1;
  const y = ms => view.curveBottom - view.curveHeight * Math.log1p(ms) / Math.log1p(most);
  drawCurveFrame(pen, view, 'latency of events: median and range', 'past', duration(most));
  for (let ms = 10; y(ms) > view.curveTop + 16; ms *= 10) {
    pen.lines([[view.left, y(ms), view.right, y(ms)]], 'grid');
    pen.text(duration(ms), view.left - 10, y(ms) + 4, 'soft', 'right');
  }
  pen.lines(columns.map(({x, delays}) => [x, y(delays[0]), x, y(delays.at(-1))]), 'past', {width: 2, alpha: 0.3});
  for (const {x, delays} of columns) pen.disc([x, y(delays[(delays.length - 1) >> 1])], columns.length > 60 ? 1.5 : 3, 'past');
}

// Rates between samples: {from, to, rate}. Samples that are close together would give spikes.
function ratesOf(samples, unit) {
  const rates = [];
  let last = samples[0];
  for (const sample of samples) {
    const ms = sample.time - last.time;
    if (ms === 0 || (ms < 500 && sample !== samples.at(-1))) continue;
    rates.push({from: last.time, to: sample.time, rate: sample.isAfterGap ? NaN : Math.max(0, sample[unit] - last[unit]) * 1000 / ms});
    last = sample;
  }
  return rates;
}

function drawTraffic(pen, view, unit) {
  const rates = ratesOf(view.picture.traffic, unit).filter(({from, to}) => to >= view.firstTime && from <= view.lastTime);
  const most = Math.max(1, greatest(rates, ({rate}) => rate || 0));
  const steps = rates.flatMap(({from, to, rate}) => [from, to].map(time =>
    [clamp(view.x(time), view.left, view.right), view.curveBottom - view.curveHeight * rate / most]));
  drawCurveFrame(pen, view, `${unit} sent a second`, 'traffic', roughly(most));
  for (const part of knownParts(steps)) {
    pen.area([[part[0][0], view.curveBottom], ...part, [part.at(-1)[0], view.curveBottom]], 'traffic', 0.15);
    pen.curve(part, 'traffic');
  }
}
