// Shows verdict.json: the headline and the figures.

// How long after each heal the running nodes had everything from before it. Runs before 0.9.0 have
// no such figure, so it is taken from their events.
function healsOf(picture, verdict) {
  const heals = (verdict.heals ?? []).map(({time_ms: time, caught_up_ms: took}) => ({time, took: took ?? 0}));
  const untold = heals.filter((heal, i) => verdict.heals[i].caught_up_ms === undefined);
  for (const node of untold.length ? picture.nodes : []) {
    let next = 0, complete = 0;
    for (const heal of untold) {
      for (; picture.events[next]?.time <= heal.time; next++) complete = Math.max(complete, neededUntil(picture.events[next], node));
      const isDown = node.downs.some(({from, to}) => from <= heal.time && heal.time < to);
      if (!isDown) heal.took = Math.max(heal.took, complete - heal.time);
    }
  }
  return heals;
}

function hasHealed({agreed, caught_up_ms: took}) {
  return agreed || took !== undefined;
}

// It must not contradict the summary. A node that has ended for good lacks events for ever.
function lastHealInWords(heals, verdict) {
  const {time, took} = heals.at(-1), last = verdict.heals.at(-1), start = `Healed at ${seconds(time)}`;
  if (!hasHealed(last)) return `${start}, and not all nodes had everything after it.`;
  if (took === 0) return `${start}; no running node lacked an event.`;
  return `${start}; ${duration(took < Infinity ? took : last.took_ms)} later every running node had caught up.`;
}

function neededUntil(event, node) {
  return Math.min(event.shownAt(node), event.skippedAt(node), event.voidAt, node.outAt);
}

function headline(title, picture, verdict, heals) {
  const {checks} = verdict, failed = checks.filter(check => !check.passed).length;
  const lacks = heals.length > 0 && !hasHealed(verdict.heals.at(-1)), hasWarnings = [verdict.warnings ?? []].flat().length > 0;
  const doubt = failed ? '' : lacks ? ', but events are missing' : hasWarnings ? ', with warnings' : '';
  const tone = failed ? 'bad' : doubt ? 'doubtful' : 'ok';
  const outcome = failed ? `${failed} of ${counted(checks.length, 'check')} did not pass`
    : checks.length === 1 ? 'its check passed' : `all ${checks.length} checks passed`;
  const sentences = [
    `${counted(picture.nodes.length, 'node')}, ${counted(verdict.events, 'event')}, ${counted(verdict.deliveries, 'delivery', 'deliveries')}`,
    `in ${seconds(picture.end)} on ${verdict.on}${verdict.on === 'sim' ? `, seed ${verdict.seed}` : ''}.`,
    heals.length > 0 && lastHealInWords(heals, verdict),
  ];
  return [element('h1', '', element('span', tone, failed ? '✗' : doubt ? '!' : '✓'), ` ${title} `, element('span', tone, outcome + doubt)),
          element('p', '', sentences.filter(Boolean).join(' ')),
          ...[verdict.warnings ?? []].flat().map(warning => element('p', 'bad', `Warning: ${warning?.text}: ${warning?.count}.`))];
}

function figures(verdict) {
  const {latency, latency_same_part: same, latency_other_part: other, datagrams, bytes, events} = verdict;
  const groups = [['all', latency], ...other?.count ? [['same side', same], ['other side', other]] : []];
  const row = (name, tag, cells) => element('tr', '', element('th', '', name), ...cells.map(cell => element(tag, '', cell)));
  const rows = groups.filter(([, group]) => group?.count)
    .map(([name, group]) => row(name, 'td', [group.p50_ms, group.p95_ms, group.max_ms].map(duration)));
  return [
    element('h2', '', 'Latency and traffic'),
    ...rows.length ? [element('table', '', row('deliveries', 'th', ['p50', 'p95', 'max']), ...rows)] : [],
    element('p', '', `${counted(datagrams, 'datagram')}, ${counted(bytes, 'byte')}`,
            events ? `; ${(datagrams / events).toFixed(1)} datagrams and ${count(bytes / events)} bytes an event` : ''),
  ];
}
