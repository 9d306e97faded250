// Shows verdict.json: the headline, the figures, and the checks with links to their witnesses.

// How long after each heal all running nodes had everything from before it. The verdict's own
// figure waits until nothing is on its way, which under load is only when the load ends.
function healsOf(picture, verdict) {
  const heals = (verdict.heals ?? []).map(({time_ms: time}) => ({time, took: 0}));
  for (const node of heals.length ? picture.nodes : []) {
    let next = 0, complete = 0;
    for (const heal of heals) {
      for (; picture.events[next]?.time <= heal.time; next++) complete = Math.max(complete, neededUntil(picture.events[next], node));
      const isDown = node.downs.some(({from, to}) => from <= heal.time && heal.time < to);
      if (!isDown) heal.took = Math.max(heal.took, complete - heal.time);
    }
  }
  return heals.filter(({took}) => took > 0 && took < Infinity);
}

function neededUntil(event, node) {
  return Math.min(event.shownAt(node), event.skippedAt(node), event.voidAt, node.outAt);
}

function headline(title, picture, verdict) {
  const {checks, longest_gap: gap} = verdict, failed = checks.filter(check => !check.passed).length;
  const tone = failed ? 'bad' : 'ok', heal = picture.heals.at(-1);
  const outcome = failed ? `${failed} of ${counted(checks.length, 'check')} did not pass`
    : checks.length === 1 ? 'its check passed' : `all ${checks.length} checks passed`;
  const sentences = [
    `${counted(picture.nodes.length, 'node')}, ${counted(verdict.events, 'event')}, ${counted(verdict.deliveries, 'delivery', 'deliveries')}`,
    `in ${seconds(picture.end)} on ${verdict.on}${verdict.on === 'sim' ? `, seed ${verdict.seed}` : ''}.`,
    heal && `Healed at ${seconds(heal.time)}; ${duration(heal.took)} later every running node had caught up.`,
    gap?.ms && `The longest wait: ${gap.node} lacked events and got none for ${duration(gap.ms)}, from ${seconds(gap.from_ms)} on.`,
  ];
  return [element('h1', '', element('span', tone, failed ? '✗' : '✓'), ` ${title} `, element('span', tone, outcome)),
          element('p', '', sentences.filter(Boolean).join(' '))];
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

// Splits a line of a witness into {text, event, node}. Payloads and clocks link to nothing.
function readWitness(picture, line) {
  const texts = line.split(/(".*?"(?=, (?:published by|which) )|"[^"]*"|\{[^}]*\}|[\w.-]+(?:'\d+)?(?::\d+)?)/), [blamed] = line.split('; it is at ');
  let position = 0;
  return texts.map(text => {
    position += text.length;
    const twins = picture.findNamed(text)?.twins ?? [], [, writer, time] = /by (\S+) at ([\d.]+) s/.exec(line.slice(position)) ?? [];
    const event = closest(twins, twin => time ? Math.abs(twin.time - time * 1000) + (twin.node.name === writer ? 0 : 1e9) : 0);
    const isBlamed = position <= blamed.length && !line.endsWith(`published by ${text}`, position);
    return {text, event, node: isBlamed && picture.nodes.find(node => node.name === text)};
  });
}

function showWitness(diagram, witness, [chosen = null, second = null]) {
  const times = [witness.time, ...witness.events.map(event => event.time)];
  diagram.move(view => view.showTimes(Math.min(...times), Math.max(...times), 0.1));
  diagram.choose(chosen, second, witness);
  diagram.plot.scrollIntoView({block: 'nearest'});
}

function checkItem(diagram, check) {
  const lines = check.witness.map(line => readWitness(diagram.picture, String(line ?? '')));
  const named = key => [...new Set(lines.flat().map(part => part[key]).filter(Boolean))];
  const witness = {time: check.time_ms, nodes: named('node'), events: named('event')};
  const link = (text, events) => button(text, () => showWitness(diagram, witness, events));
  const [tone, sign, word] = check.passed ? ['ok', '✓', 'passed'] : check.reached ? ['bad', '✗', 'failed'] : ['', '–', 'not reached'];
  const remarks = [!check.reached && word, check.took_ms && `after ${duration(check.took_ms)}`, check.line && `line ${check.line}`];
  const title = String(check.check ?? '').replace(/^expect /, ''), [first, second] = witness.events;
  const isPair = /^relation/i.test(title) || first?.twins.includes(second);
  const mark = element('b', '', sign);
  mark.setAttribute('role', 'img');
  mark.setAttribute('aria-label', word);
  return element('li', tone, mark, element('div', '',
    link(title, isPair ? [first, second] : [first]), ' ', element('small', '', remarks.filter(Boolean).join(', ')),
    element('ul', 'witness', ...lines.map(parts => element('li', '', ...parts.map(({text, event}) => event ? link(text, [event]) : text))))));
}

function checkItems(diagram, verdict) {
  const rank = check => check.passed ? 2 : check.reached ? 0 : 1;
  return [...verdict.checks].sort((a, b) => rank(a) - rank(b)).map(check => checkItem(diagram, check));
}
