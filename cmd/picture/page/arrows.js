// Draws deliveries as arrows. All of them would be a grey fog, so the late ones come first.

const ARROWS = {labelled: 60, headed: 300, most: 2000};

const lineOf = (view, delivery) => [view.x(delivery.departure), view.y(sourceOf(delivery).node), ...view.place(delivery)];

// The deliveries whose arrows cross the view.
function deliveriesInView(view) {
  const {firstTime, lastTime} = view, found = [];
  for (const node of view.rows) {
    for (const delivery of during(node.deliveries, firstTime, Infinity)) {
      if (delivery.event.node === node && !delivery.from) continue;
      if (delivery.departure <= lastTime) found.push(delivery);
    }
  }
  return found;
}

// Joins arrows that would lie on each other. Returns null if more than limit remain.
function bundle(view, deliveries, limit, isWanted) {
  const bundles = new Map();
  for (const delivery of deliveries) {
    const from = view.x(delivery.departure), to = view.x(delivery.time);
    if (!isWanted(from, to)) continue;
    const key = `${from >> 1} ${to >> 1} ${sourceOf(delivery).node.index} ${delivery.node.index}`;
    if (!bundles.has(key)) bundles.set(key, {delivery, line: lineOf(view, delivery), size: 0});
    bundles.get(key).size++;
    if (bundles.size > limit) return null;
  }
  return [...bundles.values()];
}

// Returns how many deliveries in view are left out.
function drawArrows(pen, view) {
  const deliveries = deliveriesInView(view), isLate = (from, to) => to - from >= 5;
  const bundles = bundle(view, deliveries, ARROWS.headed, () => true)
    ?? bundle(view, deliveries, ARROWS.most, isLate)
    ?? bundle(view, deliveries, ARROWS.most, (from, to) => isLate(from, to) && from >= view.left && to <= view.right)
    ?? [];
  const alpha = Math.min(0.85, 0.06 + 24 / bundles.length);
  for (const {line, size} of bundles) {
    const style = {alpha, width: 1 + Math.min(2, Math.log10(size))};
    if (bundles.length <= ARROWS.headed) pen.arrow(line, 'arrow', style);
    else pen.lines([line], 'arrow', style);
  }
  if (bundles.length <= ARROWS.labelled && view.lane >= 34) drawDelays(pen, view, bundles);
  return bundles.reduce((left, {size}) => left - size, deliveries.length);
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
