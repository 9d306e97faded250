// Draws events: as named dots where there is room, else as one stroke a pixel.

const CLOCK_LABELS = {events: 30, authors: 6, lane: 53};  // Beyond these, a click shows the clock.

function dotRadius(view) {
  const events = Math.max(1, view.visible(view.picture.events).length), room = (view.right - view.left) * view.rows.length / events;
  return Math.min(5, room / 5, events > 1000 ? view.lane * 0.34 : Infinity, 2.6 + view.lane * 0.03);
}

function drawEvents(pen, view, chosen) {
  const radius = dotRadius(view), lanes = view.rows.map(node => view.visible(node.written));
  const colourOf = event => {
    if (event === chosen) return 'ink';
    if (chosen) return event.isBefore(chosen) ? 'past' : chosen.isBefore(event) ? 'future' : 'soft';
    return event.twins.length > 1 ? 'bad' : view.isRoomy ? 'ink' : 'soft';
  };
  if (radius < 1.6) {
    drawStrokes(pen, view, lanes, colourOf);
    return;
  }
  for (const event of lanes.flat().reverse()) {
    pen.disc(view.place(event), radius, colourOf(event));
    if (event.voidAt < Infinity) pen.disc(view.place(event), radius * 0.6, 'ground');
  }
  if (view.lane >= 26) drawLabels(pen, view, lanes, colourOf);
  if (view.lane >= CLOCK_LABELS.lane && lanes.flat().length <= CLOCK_LABELS.events) drawClocks(pen, view, lanes);
}

// Groups the events of a lane that lie within width pixels: {x, events}.
function clustersOf(view, events, width) {
  const clusters = [];
  for (const event of events) {
    const x = view.x(event.time), last = clusters.at(-1);
    if (last && x - last.x < width) last.events.push(event);
    else clusters.push({x, events: [event]});
  }
  return clusters;
}

function drawStrokes(pen, view, lanes, colourOf) {
  const strokes = {};
  for (const {x, events} of lanes.flatMap(lane => clustersOf(view, lane, 1))) {
    const half = clamp(Math.min(0.4, 0.12 + 0.06 * events.length) * view.lane, 1.5, 12);
    (strokes[colourOf(events[0])] ??= []).push([Math.round(x), view.y(events[0].node) - half, 1, 2 * half]);
  }
  for (const [colour, boxes] of Object.entries(strokes)) pen.boxes(boxes, colour, 0.7);
}

function nameOfCluster(events) {
  const first = events[0], last = events.at(-1);
  return first === last ? first.name : `${first.name}…${first.author === last.author ? last.seq : last.name}`;
}

function drawLabels(pen, view, lanes, colourOf) {
  pen.font(11.5, 600);
  const labels = lanes.flatMap(lane => clustersOf(view, lane, 4).map(({x, events}) => {
    const name = nameOfCluster(events), width = pen.widthOf(name);
    return {events, name, width, left: Math.min(x + 7, view.right + 7 - width)};
  }).map((label, i, row) => ({...label, room: (row[i + 1]?.left ?? view.width + 7) - label.left - label.width - 10})));
  const fitting = labels.filter(label => label.room >= 0);
  if (fitting.length < labels.length / 2) return;  // A few names here and there say nothing.
  for (const {events, name, left, width, room} of fitting) {
    const y = view.y(events[0].node) - 10;
    pen.font(11.5, 600);
    pen.text(name, left, y, colourOf(events[0]));
    pen.font(11.5);
    const {key, text, isDelete} = events[0];
    const caption = isDelete ? `delete ${key}` : [key, text].filter(Boolean).join(' = ');
    if (events.length === 1) pen.text(pen.fit(shorten(caption, 60), room - 6), left + width + 6, y, 'soft');
  }
}

// Each clock stands above its name, in the first row that has room. A long one also reaches over
// other events, so the entry that names its own event is bold.
function drawClocks(pen, view, lanes) {
  if (lanes.flat().some(event => event.clock.filter(Boolean).length > CLOCK_LABELS.authors)) return;
  pen.font(11);
  for (const lane of lanes) {
    const ends = Array(Math.min(3, Math.floor((view.lane - 40) / 13))).fill(-Infinity);
    for (const {x, events} of clustersOf(view, lane, 4)) {
      const text = clockText(view.picture.authors, events.at(-1).clock), width = pen.widthOf(text);
      const left = Math.min(x + 7, view.right + 7 - width), row = ends.findIndex(end => end < left);
      if (row < 0 || left < 0) continue;
      const {name, node} = events.at(-1), y = view.y(node) - 24 - 13 * row;
      const own = ` ${text.slice(1, -1)} `.indexOf(` ${name} `);
      pen.text(text, left, y, 'soft');
      if (own >= 0) pen.stress(name, left + pen.widthOf(text.slice(0, own + 1)), y, 'ink');
      ends[row] = left + width + 6;
    }
  }
}
