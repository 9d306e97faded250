// What a diagram shows: nodes, events, deliveries and faults. Times are milliseconds.

class PictureEvent {
  // clock counts events by the index of their author. note is a remark of ours, text the payload.
  constructor({author, seq, time, clock, text = '', note = '', node = author.node}) {
    Object.assign(this, {author, seq, time, clock, text, note, node});
    this.key = '';           // Of a put or a delete.
    this.isDelete = false;
    this.index = 0;
    this.twins = [this];     // All events of this name: several after a fork.
    this.arrivals = [];      // The first delivery to each node, by its index.
    this.repeats = null;     // Later deliveries, to nodes that were set back.
    this.voidAt = Infinity;  // From then on no node needs the event.
    this.replaces = null;
    this.replacedBy = null;
  }

  get name() {
    return `${this.author.name}:${this.seq}`;
  }

  shownAt(node) {
    return this.arrivals[node.index]?.time ?? Infinity;
  }

  forEachDelivery(visit) {
    this.arrivals.forEach(visit);
    this.repeats?.forEach(visit);
  }

  skippedAt(node) {
    return node.floors.find(({clock}) => clock[this.author.index] >= this.seq)?.time ?? Infinity;
  }

  // A clock cannot tell twins apart. It means the one that its writer was shown last.
  twinKnownTo(later) {
    if (this.twins.length === 1) return this;
    if (this.twins === later.twins) return later;
    const shown = this.twins.filter(twin => twin.shownAt(later.node) <= later.time);
    return closest(shown, twin => later.time - twin.shownAt(later.node));
  }

  isBefore(other) {
    return this !== other && other.clock[this.author.index] >= this.seq && this.twinKnownTo(other) === this;
  }

  // The deliveries that brought the event to node, in their order.
  routeTo(node) {
    const route = [];
    let hop = this.arrivals[node.index];
    for (; hop && hop.node !== this.node && !route.includes(hop); hop = sourceOf(hop)) route.unshift(hop);
    return route;
  }
}

class Picture {
  start = 0;
  end = 0;
  nodes = [];
  authors = [];
  events = [];
  statements = [];  // {time, text}
  checks = [];      // {time, passed}
  partitions = [];  // {from, to, sides}: the side of each node, by its index
  cuts = [];        // {from, to, sender, receiver}
  traffic = [];     // {time, datagrams, bytes}, counted from the start
  exchanges = [];   // {time, took, answer, node, peer}
  exchangesLeftOut = 0;
  heals = [];       // {time, took}
  mostLacking = 1;

  addNode(name) {
    this.nodes.push({
      name,
      index: this.nodes.length,
      written: [],
      deliveries: [],   // {event, node, time, from}, also of its own events
      downs: [],        // {from, to, text}
      notices: [],      // {time, text, label}: a label stands in the diagram
      restores: [],     // {time, clock}: it keeps only these events
      floors: [],       // {time, clock}: it goes on without these events
      outAt: Infinity,  // It is no member from then on.
      lacking: [],      // {time, count, isKnown}
      isHidden: false,  // It has no line.
      isLackingGiven: false,
      isSorted: true,
    });
    return this.nodes.at(-1);
  }

  addAuthor(name, node) {
    this.authors.push({name, node, index: this.authors.length, events: new Map()});
    return this.authors.at(-1);
  }

  // Also adds the delivery to the writer.
  addEvent(fields) {
    const event = new PictureEvent(fields), twin = this.find(event.author, event.seq);
    if (twin) {
      event.twins = twin.twins;
      event.twins.push(event);
    } else {
      event.author.events.set(event.seq, event);
    }
    this.events.push(event);
    event.node.written.push(event);
    this.addDelivery(event, event.node, event.time);
    return event;
  }

  // isBound: the node had the event by that time, and may have had it earlier.
  addDelivery(event, node, time, from, isBound = false) {
    const delivery = {event, node, time, from, via: undefined, isBound, departure: time};
    if (time < node.deliveries.at(-1)?.time) node.isSorted = false;
    node.deliveries.push(delivery);
    if (event.arrivals[node.index]) (event.repeats ??= []).push(delivery);
    else event.arrivals[node.index] = delivery;
    if (time > this.end) this.end = time;
    return delivery;
  }

  // For a node whose deliveries are not all in the picture. Unless isKnown, count is only a lower bound.
  setLacking(node, time, count, isKnown = true) {
    if (!node.isLackingGiven) node.lacking = [];
    node.isLackingGiven = true;
    node.lacking.push({time, count, isKnown});
  }

  // Moves the events of a node to the line of another: the two have turned out to be one machine.
  handOver(from, to) {
    for (const item of [...this.authors, ...from.written]) if (item.node === from) item.node = to;
    for (const {arrivals} of this.events) {
      if (!arrivals[from.index]) continue;
      arrivals[to.index] = Object.assign(arrivals[from.index], {node: to});
      delete arrivals[from.index];
    }
    for (const list of ['written', 'deliveries']) to[list].push(...from[list].splice(0));
    to.lacking = [...from.lacking.filter(step => step.time < (to.lacking[1]?.time ?? Infinity)), ...to.lacking.slice(1)];
    from.lacking = [];
    to.isSorted = false;
  }

  find(author, seq) {
    return author.events.get(seq);
  }

  // The first event of a name such as n1:7.
  findNamed(name) {
    const [, authorName, seq] = /^(.*):(\d+)$/.exec(name) ?? [];
    return this.authors.find(author => author.name === authorName)?.events.get(Number(seq));
  }

  forgetBefore(time) {
    const isKept = item => item.time >= time;
    for (const event of this.events) if (!isKept(event)) event.author.events.delete(event.seq);
    this.events = this.events.filter(isKept);
    this.statements = this.statements.filter(isKept);
    this.traffic = this.traffic.filter(isKept);
    for (const node of this.nodes) {
      node.written = node.written.filter(isKept);
      node.deliveries = node.deliveries.filter(delivery => isKept(delivery.event));
      node.notices = node.notices.filter(isKept);
      node.downs = node.downs.filter(down => down.to >= time);
      node.lacking = node.lacking.slice(Math.max(0, firstIndex(node.lacking, isKept) - 1));
    }
    this.start = Math.max(this.start, time);
  }

  // Sorts what was added, and works out what each node lacked.
  settle() {
    this.events.sort(byTime).forEach((event, index) => { event.index = index; });
    for (const node of this.nodes) {
      if (!node.isSorted) for (const list of [node.written, node.deliveries]) list.sort(byTime);
      node.isSorted = true;
      if (!node.isLackingGiven) node.lacking = new Lacking(this.events, node).steps;
    }
    setDepartures(this);
    this.mostLacking = greatest(this.nodes, node => greatest(node.lacking, step => step.count)) || 1;
  }
}
