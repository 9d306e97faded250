// How many of the events written so far a node lacks, as time goes by.

class Lacking {
  steps = [];  // {time, count}, whenever the count changes
  #count = 0;
  #written = 0;
  #delivered = 0;

  constructor(events, node) {
    this.events = events;
    this.node = node;
    this.isLacked = new Uint8Array(events.length);
    this.wasShown = new Uint8Array(events.length);
    for (const {time, apply} of this.#upheavals()) {
      this.#advance(time);
      apply();
    }
    this.#advance(Number.MAX_VALUE);
  }

  // All that changes the count, other than writing and delivering.
  #upheavals() {
    const {node} = this;
    const isIn = (clock, event) => clock[event.author.index] >= event.seq;
    const sweep = (time, isLacked, applies) => ({time, apply: () => {
      for (const event of this.events.slice(0, this.#written)) if (applies(event)) this.#set(event, isLacked, time);
    }});
    return [
      ...node.restores.map(({time, clock}) => sweep(time, true, event => !isIn(clock, event))),
      ...node.floors.map(({time, clock}) => sweep(time, false, event => isIn(clock, event))),
      ...node.outAt < Infinity ? [sweep(node.outAt, false, () => true)] : [],
      ...this.events.filter(event => event.voidAt < Infinity)
        .map(event => ({time: event.voidAt, apply: () => this.#set(event, false, event.voidAt)})),
    ].sort(byTime);
  }

  #advance(until) {
    for (;;) {
      const event = this.events[this.#written], delivery = this.node.deliveries[this.#delivered];
      if (event && event.time <= until && !(delivery && delivery.time < event.time)) {
        this.#set(event, !this.wasShown[event.index], event.time);
        this.#written++;
      } else if (delivery && delivery.time <= until) {
        this.#set(delivery.event, false, delivery.time);
        this.wasShown[delivery.event.index] = 1;
        this.#delivered++;
      } else {
        return;
      }
    }
  }

  #set(event, isLacked, time) {
    const now = isLacked && time < event.voidAt && time < this.node.outAt ? 1 : 0;
    if (now === this.isLacked[event.index]) return;
    this.isLacked[event.index] = now;
    this.#count += now ? 1 : -1;
    const last = this.steps[this.steps.length - 1];
    if (last?.time === time) last.count = this.#count;
    else this.steps.push({time, count: this.#count});
  }
}

// What a node lacks within each pixel of the view: on average (NaN: not known), and at the least.
function lackingByPixel(view, node) {
  const size = Math.ceil(view.right - view.left) + 1;
  const mean = new Float32Array(size), least = new Float32Array(size).fill(Infinity);
  let from = 0, lacked = 0, isKnown = true;
  const holdUntil = to => {
    for (let pixel = Math.floor(from); pixel < to; pixel++) {
      mean[pixel] += (isKnown ? lacked : NaN) * (Math.min(to, pixel + 1) - Math.max(from, pixel));
      least[pixel] = Math.min(least[pixel], lacked);
    }
    from = to;
  };
  for (const step of node.lacking) {
    const x = view.x(step.time) - view.left;
    if (x > size) break;
    if (x > from) holdUntil(x);
    lacked = step.count;
    isKnown = step.isKnown !== false;
  }
  holdUntil(size);
  return {mean, least};
}
