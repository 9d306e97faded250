// Where and when the arrow of a delivery starts.

// The delivery by which the sender got the event; if the sender is not known, the writer's own.
function sourceOf({event, from, time}) {
  const first = from && event.arrivals[from.index];
  if (!first || (first.isBound && first.time > time)) return event.arrivals[event.node.index];
  return event.repeats?.findLast(repeat => repeat.node === from && repeat.time <= time) ?? first;
}

// The times at which the way from sender to receiver has opened again, in order.
function openingsOf(partitions, cuts, sender, receiver) {
  return [
    ...partitions.filter(({sides}) => sides[sender.index] !== sides[receiver.index]),
    ...cuts.filter(cut => cut.sender === sender),
    ...sender.downs,
    ...receiver.downs,
  ].map(({to}) => to).sort((a, b) => a - b);
}

// Nobody has noted when an event was sent. We take the first time at which it could have been,
// so that no arrow goes through a wall. A real sender may show an event a moment after its receiver.
function setDepartures({nodes, events, partitions, cuts}) {
  const cutsTo = nodes.map(() => []), openings = nodes.map(() => []);
  for (const cut of cuts) cutsTo[cut.receiver.index].push(cut);
  const lastOpening = ({from, node, time}) => {
    const times = openings[node.index][from.index] ??= openingsOf(partitions, cutsTo[node.index], from, node);
    return times.length > 0 && times[0] <= time ? times[firstIndex(times, opening => opening > time) - 1] : -Infinity;
  };
  for (const event of events) {
    event.forEachDelivery(delivery => {
      delivery.departure = delivery.from ? clamp(sourceOf(delivery).time, lastOpening(delivery), delivery.time) : event.time;
    });
  }
}

// Beside the exchanges, an arrow starts no earlier than the one that has brought its event.
function waitForExchanges({events, exchanges}) {
  const byPair = new Map(), pairOf = (a, b) => Math.min(a.index, b.index) * 65536 + Math.max(a.index, b.index);
  for (const {time, node, peer} of exchanges.filter(({answer}) => answer !== 'in step')) {
    if (!byPair.has(pairOf(node, peer))) byPair.set(pairOf(node, peer), []);
    byPair.get(pairOf(node, peer)).push(time);
  }
  for (const event of events) {
    event.forEachDelivery(delivery => {
      const times = delivery.via === 'exchange' && delivery.from && byPair.get(pairOf(delivery.from, delivery.node));
      if (times) delivery.departure = Math.max(delivery.departure, times[firstIndex(times, time => time >= delivery.time) - 1] ?? 0);
    });
  }
}
