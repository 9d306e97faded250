// The texts and tables of the live page.

const LISTED_EVENTS = 8;

const panel = id => document.getElementById(id);
const timeOfDay = ms => new Date(ms).toTimeString().slice(0, 8);
const exactTime = ms => `${timeOfDay(ms)}.${String(Math.floor(ms) % 1000).padStart(3, '0')}`;
const rateText = rate => rate > 0 && rate < 10 ? rate.toFixed(1) : count(rate);

function ageText(ms) {
  if (ms === null) return '–';
  if (ms < 10000) return `${(ms / 1000).toFixed(1)} s`;
  const [size, unit] = [[864e5, 'd'], [36e5, 'h'], [6e4, 'min'], [1000, 's']].find(([size]) => ms >= 2 * size);
  return `${Math.floor(ms / size)} ${unit}`;
}

// Leaves equal text alone: a selection stays, and a screen reader does not repeat it.
function setText(target, text) {
  if (target.textContent !== clean(text)) target.textContent = clean(text);
}

function fillTable(body, rows) {
  while (body.rows.length > rows.length) body.deleteRow(-1);
  rows.forEach(({cells, title, className = ''}, index) => {
    const row = Object.assign(body.rows[index] ?? body.insertRow(), {className, title: clean(title)});
    cells.forEach((text, column) => setText(row.cells[column] ?? row.insertCell(), text));
  });
}

function showSummary(text, className) {
  setText(panel('summary'), text);
  panel('summary').className = className;
  document.title = `${panel('node').textContent}: ${text}`;
}

// The verdict of `gossip status` and `gossip top`: [text, class].
function healthOf({problems, verdict}) {
  if (verdict.level === 'problem') return [counted(problems.length, 'problem'), 'bad'];
  return verdict.level === 'warning' ? ['warning', 'unsure'] : ['ok', 'ok'];
}

// Warnings have their own panel.
function showVerdict({problems, verdict: {level, cause, step}}) {
  const words = problems.map(problem => problem.split(':')[0]).join(', ');
  const all = problems.length > 1 ? `\nAll problems: ${words}` : '';
  setText(panel('problems'), level === 'problem' ? `${cause}\nNext: ${step}${all}` : '');
}

// The former key of a present member is no former member.
function showFormer(members) {
  const former = members.filter(member => isFormer(member) && member.shown_as !== 'replaced');
  const [summary, list] = panel('former').children;
  panel('former').hidden = former.length === 0;
  setText(summary, counted(former.length, 'former member'));
  setText(list, former.map(({name, shown_as}) => `${name} (${shown_as})`).join(', '));
}

function showRates(answer) {
  const {rates, kept, files, limit, time_ms, started_ms} = answer;
  const figures = [
    ['health', ...healthOf(answer)],
    ['events written', `${rateText(rates.published)}/s`],
    ['events received', `${rateText(rates.delivered)}/s`],
    ['events kept', count(kept)],
    ['keys', answer.keys === null ? '–' : count(answer.keys)],
    ['in conflict', answer.conflicts === null ? '–' : count(answer.conflicts), answer.conflicts > 0 ? 'unsure' : ''],
    ['commits', `${rateText(rates.commits)}/s`],
    ['network in', `${rateText(rates.bytes_received / 1000)} kB/s`],
    ['network out', `${rateText(rates.bytes_sent / 1000)} kB/s`],
    ['disk', `${rateText(files / 1e6)}${limit ? ` of ${rateText(limit / 1e6)}` : ''} MB`],
    ['running for', ageText(Math.max(0, time_ms - started_ms))],
  ];
  figures.forEach(([name, value, className = ''], index) => {
    const figure = panel('rates').children[index]
      ?? panel('rates').appendChild(element('div', '', element('dt', '', name), element('dd')));
    setText(Object.assign(figure.lastChild, {className}), value);
  });
}

// By name, as `gossip clock` prints it. In a clock that is shortened, the author called first leads,
// and former authors come last.
function sortedClock(authors, counters, most, first) {
  const entries = authors.map(({name, former}, index) => ({name, former: !!former, counter: counters[index]})).filter(({counter}) => counter > 0)
    .sort((a, b) => a.name < b.name ? -1 : 1);
  if (entries.length > most) entries.sort((a, b) => (b.name === first) - (a.name === first) || a.former - b.former);
  return clockText(entries, entries.map(({counter}) => counter), most);
}

function showNode(answer) {
  const worst = answer.members.find(member => !member.self)?.level;
  setText(panel('node'), answer.node);
  // The summary speaks of peers only, so the node's own problems do not colour it.
  showSummary(answer.summary, worst === 'good' ? (answer.verdict.level === 'ok' ? 'ok' : '') : worst ?? 'gone');
  showVerdict(answer);
  setText(panel('warnings'), answer.warnings.join('\n'));
  showRates(answer);
  panel('vector').hidden = false;
  setText(panel('clock'), sortedClock(answer.authors, answer.clock, 10, answer.node));
  showFormer(answer.members);
  const present = answer.members.filter(member => !isFormer(member));
  fillTable(panel('members'), present.map(({name, shown_as, address, level, lacks, behind_ms, heard_ms, why}) => ({
    className: level,
    title: `${name}${address ? ` at ${address}` : ''} ${why}`,
    cells: [name, shown_as, lacks !== null ? count(lacks) : level === 'gone' ? '–' : '?', ageText(behind_ms), ageText(heard_ms), why],
  })));
}

// events: {name, time_ms, clock, text}, the newest first.
function showEvents(events, now) {
  const when = ms => Math.abs(now - ms) < 864e5 ? timeOfDay(ms) : new Date(ms).toLocaleDateString();
  const rows = events.map(({name, time_ms, clock, text}) => ({title: text, cells: [when(time_ms), name, clock, text]}));
  fillTable(panel('events'), rows.length ? rows : [{title: '', cells: ['none', '', '', '']}]);
}

// trouble: why there is no answer, or '' if there is one. last: the last answer, if any.
function showContact(trouble, last) {
  const since = last ? ` This is how it was at ${timeOfDay(last.time_ms)}.` : '';
  document.body.classList.toggle('is-lost', trouble !== '');
  setText(panel('lost'), trouble && `${trouble}.${since} The page keeps trying.`);
  if (trouble) showSummary('no contact', 'bad');
}
