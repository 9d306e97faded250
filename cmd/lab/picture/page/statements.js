// Draws statements and checks above the lanes, each at its time.

const ROUTINE = 8;  // A statement or notice that comes more often is routine.

// These say most about a run. The others follow them, the rarest first.
const TELLING = ['restore', 'clone', 'evict', 'remove', 'leave', 'take-floor', 'renew', 'admit'];

const verbOf = ({text}) => /^(end of )?\S*/.exec(text)[0].toLowerCase();

// What is repeated gets one label: {times, text, size, isTelling}, in the order of time.
function labelsOf(statements, isCrowded) {
  const verbs = countBy(statements, verbOf), texts = countBy(statements, ({text}) => text), labels = new Map();
  for (const statement of statements) {
    const {time, text} = statement, verb = verbOf(statement), isTelling = TELLING.includes(verb);
    const isRoutine = verbs.get(verb) > (isCrowded && !isTelling ? 3 : ROUTINE);
    const isRepeated = isRoutine || texts.get(text) > 3, size = isRoutine ? verbs.get(verb) : texts.get(text);
    const key = isRoutine ? verb : isRepeated ? text : statement, name = texts.get(text) < size ? verb : shorten(text, 44);
    labels.get(key)?.times.push(time);
    if (labels.has(key) || ((isRoutine || isCrowded) && verb.startsWith('end of'))) continue;
    labels.set(key, {times: [time], text: name + (isRepeated ? ` (${count(size)} times)` : ''), size: verbs.get(verb),
                     isTelling: isTelling && !isRoutine});
  }
  return [...labels.values()];
}

// Gives each label in turn the first row with room, and returns those that have found one. In a crowd
// a label may stand to the left of its time, or at a later repetition.
function placeLabels(pen, view, labels, isCrowded) {
  const rows = Array.from({length: Math.floor((view.top - 8) / 16)}, () => []);
  const put = (label, x, wanted, width) => {
    const left = Math.max(0, Math.min(wanted, view.right - width));
    const row = rows.findIndex(taken => taken.every(other => other.left + other.width < left - 8 || left + width < other.left - 8));
    return rows[row]?.push({...label, x, left, width, y: 14 + row * 16});
  };
  for (const label of labels) {
    pen.font(11.5, label.isTelling ? 650 : 400);
    const width = pen.widthOf(label.text), places = label.times.slice(0, isCrowded ? Infinity : 1).map(time => view.x(time));
    if (!places.some(x => put(label, x, x + 5, width)) && isCrowded) places.some(x => x - 5 > width && put(label, x, x - 5 - width, width));
  }
  return rows.flat();
}

// Returns the labels that it has drawn.
function drawStatements(pen, view) {
  const statements = view.visible(view.picture.statements), labels = labelsOf(statements, false);
  let placed = placeLabels(pen, view, labels, false);
  if (placed.length < labels.length) {
    placed = placeLabels(pen, view, labelsOf(statements, true).sort((a, b) => b.isTelling - a.isTelling || a.size - b.size), true);
  }
  pen.lines(statements.map(({time}) => [view.x(time), view.top - 8, view.x(time), view.top]), 'lane');
  for (const {x, y, isTelling} of placed) pen.lines([[x, y - 10, x, view.top]], isTelling ? 'ink' : 'lane');
  for (const {text, left, y, isTelling} of placed) {
    pen.font(11.5, isTelling ? 650 : 400);
    pen.text(text, left, y, 'ink');
  }
  return placed.map(({text}) => text);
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
