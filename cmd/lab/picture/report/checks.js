// Lists the checks, each with links to its witness in the diagram.

// What judge.c writes: a payload or another quoted text, a clock, or a word such as n1'2:7.
const WITNESS_PARTS = /(".*?"(?=, (?:published by|which) )|"[^"]*"|\{[^}]*\}|[\w.-]+(?:'\d+)?(?::\d+)?)/;

// After a fork the name is not enough: the text after it says who wrote the event, and when.
function eventMeant(picture, name, after) {
  const twins = picture.findNamed(name)?.twins ?? [], [, writer, time] = /", published by (\S+) at ([\d.]+) s/.exec(after) ?? [];
  return closest(twins.filter(twin => twin.node.name === writer), twin => Math.abs(twin.time - time * 1000)) ?? twins[0];
}

// Splits a line of a witness into {text, event, node}. Only nodes that it blames count.
function readWitness(picture, line) {
  const [blame] = line.split('; it is at ');
  let end = 0;
  return line.split(WITNESS_PARTS).map(text => {
    end += text.length;
    const isBlamed = end <= blame.length && !line.endsWith(`published by ${text}`, end);
    return {text, event: eventMeant(picture, text, line.slice(end)), node: isBlamed && picture.nodes.find(node => node.name === text)};
  });
}

function witnessOf(check, parts) {
  const named = key => [...new Set(parts.map(part => part[key]).filter(Boolean))];
  return {time: check.time_ms, nodes: named('node'), events: named('event')};
}

function witnessLink(diagram, text, witness, chosen = null, second = null) {
  const times = [witness.time, ...witness.events.map(event => event.time)];
  return button(text, () => {
    // A check after a quiet time shows nothing by itself: the cause lies before that time.
    const {folds, scale} = diagram.view;
    const isAfterQuiet = folds.some(({to}) => Math.abs(scale.share(witness.time) - scale.share(to)) < 0.02);
    const margin = !isAfterQuiet ? 0.1 : witness.events.length > 0 ? 0.25 : 1;
    diagram.move(view => view.showTimes(Math.min(...times), Math.max(...times), margin));
    diagram.choose(chosen, second, witness);
    diagram.plot.scrollIntoView({block: 'nearest'});
  });
}

function witnessItem(diagram, check, parts) {
  return element('li', '', ...parts.map(({text, event}) => event ? witnessLink(diagram, text, witnessOf(check, parts), event) : text));
}

function checkItem(diagram, check) {
  const [tone, sign, word] = check.passed ? ['ok', '✓', 'passed'] : check.reached ? ['bad', '✗', 'failed'] : ['', '–', 'not reached'];
  const mark = element('b', '', sign);
  mark.setAttribute('role', 'img');
  mark.setAttribute('aria-label', word);

  const title = String(check.check ?? '').replace(/^expect /i, '');
  const lines = check.witness.map(line => readWitness(diagram.picture, String(line ?? '')));
  const witness = witnessOf(check, lines.flat()), [first, second] = witness.events;
  const isPair = /^relation/i.test(title) || first?.twins.includes(second);
  const without = Array.isArray(check.without) && `without ${check.without.join(' ')}`;
  const remarks = [!check.reached && word, check.took_ms && `after ${duration(check.took_ms)}`, without, check.line && `line ${check.line}`];
  return element('li', tone, mark, element('div', '',
    witnessLink(diagram, title, witness, first, isPair ? second : null), ' ',
    element('small', '', remarks.filter(Boolean).join(', ')),
    lines.length ? element('ul', 'witness', ...lines.map(parts => witnessItem(diagram, check, parts))) : ''));
}

function checkItems(diagram, verdict) {
  const rank = check => check.passed ? 2 : check.reached ? 0 : 1;
  return [...verdict.checks].sort((a, b) => rank(a) - rank(b)).map(check => checkItem(diagram, check));
}
