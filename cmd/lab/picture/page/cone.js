// Draws what is chosen and pointed at: an event's past and future, or how two events relate.

function drawChoice(pen, view, chosen, other) {
  const isPair = chosen && other && other !== chosen, radius = Math.max(3, dotRadius(view));
  pen.opacity = isPair ? 0.35 : 1;
  if (chosen) drawCone(pen, view, chosen);
  else if (other) drawSpread(pen, view, other);
  pen.opacity = 1;
  if (isPair) drawRelation(pen, view, chosen, other);
  for (const event of [chosen, other].filter(Boolean)) {
    pen.disc(view.place(event), radius, 'ink');
    pen.ring(view.place(event), radius + 4, 'ink', {width: event === chosen ? 2 : 1.2});
  }
}

function drawSpread(pen, view, event) {
  for (const arrival of event.arrivals) {
    if (arrival && arrival.node !== event.node) pen.arrow(lineOf(view, arrival), 'future');
  }
}

function drawHops(pen, view, hops, colour, style) {
  for (const hop of hops) {
    const line = lineOf(view, hop), waiting = [...view.place(sourceOf(hop)), line[0], line[1]];
    pen.lines([waiting], colour, style);
    pen.arrow(line, colour, style);
  }
}

// Each lane is blue as far as the event knows it, and orange from where it knows the event.
function drawCone(pen, view, event) {
  const style = {width: view.isRoomy ? 3 : 1.5};
  const newest = view.rows.map(node => node.written.findLast(earlier => earlier.isBefore(event))).filter(Boolean);
  const reaching = x => point => [...view.place(point), x, view.y(point.node)];
  const routes = newest.map(cause => cause.routeTo(event.node)), hops = routes.flat();
  drawHops(pen, view, hops.length <= ARROWS.headed ? hops : routes.flatMap(route => route.slice(-1)), 'past', {alpha: view.isRoomy ? 1 : 0.5});
  pen.lines([...newest, event].map(reaching(view.x(view.picture.start))), 'past', style);
  pen.lines(event.arrivals.filter(Boolean).map(reaching(view.x(view.picture.end))), 'future', style);
  drawSpread(pen, view, event);
}

function drawRelation(pen, view, a, b) {
  if (b.isBefore(a)) [a, b] = [b, a];
  if (a.isBefore(b)) {
    drawHops(pen, view, a.routeTo(b.node), 'ink', {width: 3});
    pen.lines([[...view.place(a.arrivals[b.node.index] ?? a), ...view.place(b)]], 'ink', {width: 3.5});
  } else {
    drawHops(pen, view, a.routeTo(b.node), 'ink', {width: 2, dash: [6, 4]});
    drawHops(pen, view, b.routeTo(a.node), 'ink', {width: 2, dash: [6, 4]});
  }
}

// Marks the events that a failed check names, and its nodes at the time of the check.
function drawWitness(pen, view, {time, nodes, events}) {
  for (const event of events) pen.ring(view.place(event), 12, 'bad', {width: 2});
  for (const node of nodes) {
    const [x, y] = view.place({time, node}), arm = Math.min(6, view.lane / 2);
    pen.lines([[x - arm, y - arm, x + arm, y + arm], [x - arm, y + arm, x + arm, y - arm]], 'bad', {width: 3});
  }
}
