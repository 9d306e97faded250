// Says in words what the diagram shows of events. Methods return lists of elements.

const wayOf = delivery => (delivery?.from ? ` from ${delivery.from.name}` : '') + (delivery?.via ? ` by ${delivery.via}` : '');

class Narrator {
  constructor(picture, timeText, isLive) {
    this.picture = picture;
    this.timeText = timeText;
    this.isLive = isLive;  // Then the picture does not have all deliveries.
  }

  #when({time, isBound}) {
    return `${isBound ? 'by' : 'at'} ${this.timeText(time)}`;
  }

  choice(chosen, second) {
    if (!chosen) return [];
    if (!second) return [element('h2', '', 'Chosen'), ...this.event(chosen), ...this.#cone(chosen), ...this.#arrivals(chosen)];
    return [element('h2', '', 'Chosen: two events'), ...this.relation(chosen, second),
            ...this.event(chosen), element('hr'), ...this.event(second)];
  }

  // target is a delivery, perhaps the writer's own, or a notice.
  pointed(target, chosen) {
    const {event, node, time} = target;
    if (!event) return [element('div', 'text', `${node.name} at ${this.timeText(time)}: ${target.text}`)];
    const told = [...chosen && chosen !== event ? this.relation(chosen, event) : [], ...this.event(event)];
    if (target === event.arrivals[event.node.index]) return told;
    return [element('div', 'future', `shown to ${node.name} ${this.#when(target)}`,
                    target.isBound ? '' : `, after ${duration(time - event.time)}`, wayOf(target) && `,${wayOf(target)}`), ...told];
  }

  event(event) {
    const remarks = [
      event.note,
      event.twins.length > 1 && `A fork: ${event.twins.length} events have this name.`,
      event.replaces && `It replaces ${event.replaces.name}.`,
      event.replacedBy ? `It was replaced by ${event.replacedBy.name}.`
        : event.voidAt < Infinity && `It does not count from ${this.timeText(event.voidAt)} on.`,
    ];
    return [
      element('div', '', element('b', 'name', event.name), ` written at ${this.timeText(event.time)}`,
              event.node === event.author.node ? '' : ` by ${event.node.name}`),
      ...event.key ? [element('div', 'text', element('small', '', 'key '), event.key)] : [],
      element('div', 'text', event.text ?? ''),
      ...remarks.filter(Boolean).map(remark => element('div', 'remark', remark)),
      element('div', 'clock', clockText(this.picture.authors, event.clock)),
    ];
  }

  relation(a, b) {
    if (b.isBefore(a)) [a, b] = [b, a];
    const [verdict, reason] = a.twins === b.twins ? ['Two events with one name', `${a.author.name} gave a number twice.`]
      : a.isBefore(b) ? [`${a.name} before ${b.name}`, this.#whyBefore(a, b)]
      : [`${a.name} and ${b.name} are concurrent`, `${this.#whyUnknown(a, b)} ${this.#whyUnknown(b, a)}`];
    return [element('div', 'relation', element('b', '', verdict), `. ${reason}`)];
  }

  #whyBefore(a, b) {
    const between = this.picture.events.filter(event => a.isBefore(event) && event.isBefore(b)).length;
    const shown = a.shownAt(b.node), relays = a.routeTo(b.node).slice(0, -1).map(hop => hop.node.name);
    const way = a.node === b.node ? `${a.node.name} wrote both, ${duration(b.time - a.time)} apart.`
      : shown > b.time || a.arrivals[b.node.index].isBound ? `The clock of ${b.name} counts ${a.name}.`
      : `${b.node.name} was shown ${a.name} at ${this.timeText(shown)}${relays.length ? ` by way of ${relays.join(', ')}` : ''}, `
        + `and wrote ${b.name} ${duration(b.time - shown)} later.`;
    return `${way} ${between ? counted(between, 'event lies', 'events lie') : 'Nothing lies'} between them.`;
  }

  #whyUnknown(event, other) {
    const late = event.shownAt(other.node) - other.time;
    if (late < 0 || this.isLive) return `The clock of ${other.name} does not count ${event.name}.`;
    if (late === Infinity) return `${event.name} never reached ${other.node.name}.`;
    return `${event.name} reached ${other.node.name} ${duration(late)} after ${other.name} was written.`;
  }

  #cone(chosen) {
    const {events} = this.picture;
    const past = events.filter(event => event.isBefore(chosen)).length;
    const future = events.filter(event => chosen.isBefore(event)).length;
    return [element('p', 'sums', element('span', 'past', `${count(past)} before it`), ', ',
                    element('span', 'future', `${count(future)} after it`),
                    `, ${count(events.length - 1 - past - future)} concurrent`)];
  }

  #arrivals(event) {
    const nodes = this.picture.nodes.filter(node => node !== event.node && (!this.isLive || event.arrivals[node.index]));
    const rows = nodes.sort((a, b) => event.shownAt(a) - event.shownAt(b) || 0).map(node => {
      const arrival = event.arrivals[node.index];
      const when = arrival?.isBound ? this.#when(arrival) : arrival ? `+${duration(arrival.time - event.time)}`
        : event.skippedAt(node) < Infinity ? 'skipped' : 'never';
      return element('li', '', element('span', '', node.name, element('small', '', wayOf(arrival))),
                     ' ', element('span', '', when));
    });
    if (rows.length > 14) rows.splice(4, rows.length - 12, element('li', '', `… ${rows.length - 12} more`));
    return rows.length ? [element('h3', '', 'Shown to'), element('ul', 'arrivals', ...rows)] : [];
  }
}
