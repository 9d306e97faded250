// The diagram in words, for screen readers and everybody else.

const OVERVIEW_LINES = 300;

function nodeInWords(node) {
  const worst = closest(node.lacking, step => -step.count), left = node.lacking.at(-1)?.count;
  const lacked = !worst?.count ? 'It never lacked one.'
    : `It lacked up to ${count(worst.count)}, at ${seconds(worst.time)}, and ${left ? count(left) : 'none'} in the end.`;
  return `${node.name} wrote ${counted(node.written.length, 'event')} and was shown ${count(node.deliveries.length - node.written.length)}. ${lacked}`;
}

function happeningsInWords({statements, nodes}) {
  const happenings = statements.concat(nodes.flatMap(node => [
    ...node.downs.map(({from, to, text}) => ({time: from, text: `${node.name}: ${text}, until ${seconds(to)}`})),
    ...node.notices.map(({time, text}) => ({time, text: `${node.name}: ${text}`})),
  ])).sort(byTime);
  const lines = happenings.slice(0, OVERVIEW_LINES).map(({time, text}) => `${seconds(time)}: ${text}`);
  if (happenings.length > lines.length) lines.push(`events.jsonl has ${count(happenings.length - lines.length)} more.`);
  return lines;
}

function overview(picture) {
  const list = (title, lines) => lines.length === 0 ? []
    : [element('h3', '', title), element('ul', '', ...lines.map(line => element('li', '', line)))];
  return [...list('Nodes', picture.nodes.map(nodeInWords)), ...list('What happened', happeningsInWords(picture))];
}
