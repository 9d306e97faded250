// Draws statements and checks above the lanes, each at its time.

function drawStatements(pen, view) {
  const statements = view.visible(view.picture.statements), repeats = new Map(), named = new Set(), labels = [];
  const taken = Array(Math.floor((view.top - 8) / 16)).fill(-Infinity);  // How far each row is written.
  for (const {text} of statements) repeats.set(text, (repeats.get(text) ?? 0) + 1);
  pen.font(11.5);
  for (const {time, text} of statements) {
    const x = view.x(time), isFrequent = repeats.get(text) > 3;
    const label = shorten(text, 44) + (isFrequent ? ` (${count(repeats.get(text))} times)` : '');
    const width = pen.widthOf(label), left = Math.max(0, Math.min(x + 5, view.right - width));
    const row = isFrequent && named.has(text) ? -1 : taken.findIndex(end => end < left - 8);
    pen.lines([[x, row < 0 ? view.top - 8 : 4 + row * 16, x, view.top]], 'lane');
    if (row < 0) continue;
    taken[row] = left + width;
    named.add(text);
    labels.push([label, left, 14 + row * 16]);
  }
  for (const label of labels) pen.text(...label, 'ink');
}

function drawChecks(pen, view) {
  const groups = [];
  for (const {time, passed} of view.visible(view.picture.checks)) {
    const x = view.x(time), near = groups.find(group => group.passed === passed && x - group.x < 24);
    if (near) near.size++;
    else groups.push({x, passed, size: 1});
  }
  pen.font(11.5, 600);
  let free = view.width;
  for (const {x, passed, size} of groups.reverse()) {
    const text = (passed ? '✓' : '✗') + (size > 1 ? size : ''), width = pen.widthOf(text);
    const left = Math.min(x - width / 2, free - width);
    pen.text(text, left, view.top - 4, passed ? 'ok' : 'bad');
    if (!passed) pen.lines([[x, view.top, x, view.bottom]], 'bad', {width: 1.5, dash: [4, 3]});
    free = left - 5;
  }
}
