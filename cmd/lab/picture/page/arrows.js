// Draws deliveries as arrows. All of them would be a grey fog, so the late ones come first.

const ARROWS = {labelled: 60, headed: 300, most: 2000, exchanges: 1500};

const lineOf = (view, delivery) => [view.x(delivery.departure), view.y(sourceOf(delivery).node), ...view.place(delivery)];

// The deliveries whose arrows cross the view: all, and those that are long enough to look late.
function deliveriesInView(view) {
  const {firstTime, lastTime} = view, all = [], late = [];
  const collect = delivery => {
    const {event, node, from, departure, time} = delivery;
    if (time < firstTime || departure > lastTime || (!from && event.node === node)) return;
    all.push(delivery);
    if (view.x(time) - view.x(departure) >= 5) late.push(delivery);
  };
  for (const event of during(view.picture.events, -Infinity, lastTime)) event.forEachDelivery(collect);
  return {all, late};
}

// Joins arrows that would lie on each other. Returns null if more than limit remain.
function bundle(view, deliveries, limit) {
  const bundles = new Map();
  for (const delivery of deliveries) {
    const key = `${view.x(delivery.departure) >> 1} ${view.x(delivery.time) >> 1} ${sourceOf(delivery).node.index} ${delivery.node.index}`;
    if (!bundles.has(key)) bundles.set(key, {delivery, line: lineOf(view, delivery), size: 0});
    bundles.get(key).size++;
    if (bundles.size > limit) return null;
  }
  return [...bundles.values()].sort((a, b) => byTime(a.delivery, b.delivery));
}

// Returns how many deliveries in view are left out.
function drawArrows(pen, view, showsExchanges) {
  const {all, late} = deliveriesInView(view);
  const bundles = bundle(view, all, ARROWS.headed)
    ?? bundle(view, late, ARROWS.most)
    ?? bundle(view, late.filter(({departure, time}) => view.shows(departure) && view.shows(time)), ARROWS.most)
    ?? [];
  const alpha = Math.min(0.85, 0.06 + 24 / bundles.length);
  for (const {delivery, line, size} of bundles) {
    const colour = showsExchanges && delivery.via === 'exchange' ? 'traffic' : 'arrow';
    const style = {alpha, width: 1 + Math.min(2, Math.log10(size))};
    if (bundles.length <= ARROWS.headed) pen.arrow(line, colour, style);
    else pen.lines([line], colour, style);
  }
  if (bundles.length <= ARROWS.labelled && view.lane >= 34) drawDelays(pen, view, bundles);
  return bundles.reduce((left, {size}) => left - size, all.length);
}

function drawDelays(pen, view, bundles) {
  const taken = view.rows.map(() => 0);
  pen.font(10.5);
  for (const {delivery: {event, node, time, isBound}, size} of bundles) {
    const text = `+${duration(time - event.time)}${size > 1 ? ` ×${size}` : ''}`, width = pen.widthOf(text);
    const x = Math.min(view.x(time) + 7, view.right + 6 - width);
    if (isBound || x < taken[node.index] || !view.shows(time)) continue;
    pen.text(text, x, view.y(node) + (view.lane >= 60 && node.notices.length + node.downs.length > 0 ? 25 : 16), 'soft');
    taken[node.index] = x + width + 4;
  }
}

// A line to the peer, which ends in a dot if an answer came. If they are many, only those that have
// found a difference. Returns how many in view are left out.
function drawExchanges(pen, view) {
  const {exchanges, exchangesLeftOut} = view.picture, all = view.visible(exchanges);
  const drawn = [all, all.filter(({answer}) => answer === 'different'), []].find(some => some.length <= ARROWS.exchanges);
  for (const {time, took, answer, node, peer} of drawn) {
    const end = [view.x(time + took / 2), view.y(peer)];
    pen.opacity = answer === 'different' ? 0.9 : 0.3;
    pen.lines([[view.x(time), view.y(node), ...end]], 'traffic', {width: 0.8, dash: answer === 'none' ? [2, 3] : []});
    if (answer !== 'none') pen.disc(end, 2, 'traffic');
  }
  pen.opacity = 1;
  return all.length - drawn.length + (view.lastTime > exchanges.at(-1).time ? exchangesLeftOut : 0);
}
