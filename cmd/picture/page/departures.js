// Where and when the arrow of a delivery starts.

// The delivery by which the sender got the event; if the sender is not known, the writer's own.
function sourceOf({event, from, time}) {
  const first = from && event.arrivals[from.index];
  if (!first || first.time > time) return event.arrivals[event.node.index];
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
// so that no arrow goes through a wall.
function setDepartures(picture, node) {
  const cuts = picture.cuts.filter(cut => cut.receiver === node), openings = [];
  for (const delivery of node.deliveries) {
    const {from, time} = delivery;
    delivery.departure = sourceOf(delivery).time;
    if (!from) continue;
    const times = openings[from.index] ??= openingsOf(picture.partitions, cuts, from, node);
    const passed = times.length && firstIndex(times, opening => opening > time);
    if (passed > 0) delivery.departure = Math.max(delivery.departure, times[passed - 1]);
  }
}
