// Builds a Picture from the answers of a node, and forgets what is old.

const TIMELINE = {ms: 300000, events: 3000, pauseMs: 5000, inFlightMs: 2000};
const UNHEARD = [ 'unheard', 'left', 'removed', 'evicted', 'orphaned' ];

const isFormer = member => member.level === 'gone' && !member.self;

class Timeline {
  picture = new Picture();
  isSample = false;      // Events in view are left out.
  #nodes = new Map();    // By key.
  #authors = new Map();  // By id: their numbers change with the node's store.
  #self = null;
  #last = null;          // The last answer.
  #sampledAt = -Infinity;

  add(answer) {
    const {picture} = this, now = Math.max(answer.time_ms, picture.end);
    const byName = (a, b) => a.name.localeCompare(b.name, 'en', {numeric: true});
    const members = [...answer.members].sort((a, b) => b.self - a.self || byName(a, b));
    const present = members.filter(member => !isFormer(member));
    const isWatched = answer.started_ms === this.#last?.started_ms && now - picture.end <= TIMELINE.pauseMs;
    for (const member of members) if (member.shown_as !== 'replaced') this.#addMember(member, now, isWatched);
    for (const member of members) if (member.shown_as === 'replaced') this.#addFormerKey(member, present);
    for (const author of [...answer.authors].sort(byName)) this.#addAuthor(author);
    const authors = answer.authors.map(author => this.#authors.get(author.id));
    if (answer.sample) this.#sampledAt = now;
    for (const event of answer.events) this.#addEvent(event, authors, now);
    if (this.#last) this.#addPause(answer, now);
    else picture.start = Math.min(now, ...picture.events.map(event => event.time)) - 1000;
    this.#addTraffic(answer.rates, now, isWatched);
    picture.end = now;
    this.#last = answer;
    this.#forget();
    // A former member has a line only while the diagram has one of its events.
    for (const node of picture.nodes) node.isHidden = node.written.length === 0;
    for (const member of present) this.#nodeOf(member).isHidden = false;
  }

  #nodeOf({key, name}) {
    if (!this.#nodes.has(key)) {
      this.#nodes.set(key, this.picture.addNode(name));
      this.picture.setLacking(this.#nodes.get(key), 0, 0, false);
    }
    return this.#nodes.get(key);
  }

  #addAuthor(told) {
    if (!this.#authors.has(told.id)) this.#authors.set(told.id, this.picture.addAuthor(told.name, this.#nodeOf(told)));
    this.#authors.get(told.id).name = told.name;
  }

  // One machine has one line, whatever keys it has had.
  #addFormerKey({key, name}, present) {
    const node = this.#nodeOf(present.find(member => member.name === name) ?? {key, name}), before = this.#nodes.get(key);
    if (before && before !== node) this.picture.handOver(before, node);
    this.#nodes.set(key, node);
  }

  #addMember(member, now, isWatched) {
    const node = this.#nodeOf(member), down = node.downs.at(-1);
    node.name = member.name;
    if (member.self) this.#self = node;
    this.#addLacking(node, member, now, isWatched);
    if (!UNHEARD.includes(member.shown_as))
        return;
    if (down?.to === this.picture.end && down.text === member.shown_as)
        down.to = now;
    else
        node.downs.push({
            from : Math.max(down?.to ?? 0, now - (member.heard_ms ?? 0)),
            to : now,
            text : member.shown_as
        });
  }

  // Under load all members lack the events that are on their way. That would hide those that lag.
  #addLacking(node, {level, lacks, behind_ms}, now, isWatched) {
    const {picture} = this, isKnown = lacks !== null;
    if (!isWatched && node.lacking.at(-1).isKnown) picture.setLacking(node, picture.end, 0, false);
    const last = node.lacking.at(-1), lacked = level === 'good' && behind_ms < TIMELINE.inFlightMs ? 0 : lacks ?? 0;
    if (lacked === last.count && isKnown === last.isKnown) return;
    if (last.count === 0 && lacked > 0) picture.setLacking(node, Math.max(last.time, now - behind_ms), 1, false);
    picture.setLacking(node, now, lacked, isKnown);
  }

  #addPause(answer, now) {
    const from = this.picture.end;
    if (answer.started_ms !== this.#last.started_ms) this.#self.downs.push({from, to: Math.max(from, answer.started_ms), text: 'restart'});
    else if (now - from > TIMELINE.pauseMs) this.#self.downs.push({from, to: now, text: 'not watched'});
  }

  #addTraffic(rates, now, isWatched) {
    const last = this.picture.traffic.at(-1) ?? {time: now, datagrams: 0, bytes: 0}, span = (now - last.time) / 1000;
    this.picture.traffic.push({time: now, datagrams: last.datagrams + span * rates.datagrams_sent,
                               bytes: last.bytes + span * rates.bytes_sent, isAfterGap: !isWatched});
  }

  #addEvent(told, authors, now) {
    const {picture} = this, author = authors[told.author], clock = picture.authors.map(() => 0);
    const arrived = Math.min(told.arrived_ms ?? now, now), time = Math.min(told.time_ms, arrived);
    if (picture.find(author, told.seq) || time < now - TIMELINE.ms) return;
    told.clock.forEach((counter, number) => { clock[authors[number].index] = counter; });
    const note = told.time_ms > time ? `Its writer's clock is ahead by ${duration(told.time_ms - time)} or more.` : '';
    const event = picture.addEvent({author, seq: told.seq, time, clock, text: told.text, note});
    if (told.arrived_ms && event.node !== this.#self) picture.addDelivery(event, this.#self, arrived);
    this.#addCauses(event, this.#sampledAt === now);
    if (told.puts !== undefined) this.#addConflicts(Object.assign(event, {puts: told.puts, rivals: []}));
  }

  // Two concurrent puts of a key both stay, until a later write replaces them.
  #addConflicts(put) {
    const puts = this.picture.events.filter(event => event.puts === put.puts && event !== put);
    const newest = new Map(puts.map(event => [event.author, event]));
    for (const rival of newest.values()) {
      if (rival.isBefore(put) || put.isBefore(rival)) continue;
      for (const [one, other] of [[put, rival], [rival, put]]) {
        if (one.rivals.push(other.name) === 1) one.note = `${one.note} It conflicts with ${other.name}: neither writer had seen the other put.`.trim();
      }
    }
  }

  // An event for the list of the last ones, which names a conflict before its text.
  listed(told) {
    const rivals = this.picture.findNamed(told.name)?.rivals ?? [];
    return rivals.length ? {...told, text: `(conflicts with ${rivals[0]}${rivals.length > 1 ? ' …' : ''}) ${told.text}`} : told;
  }

  // A writer had all events in its event's clock, by then at the latest. Only the direct causes get
  // an arrow, and a sample does not show which these are.
  #addCauses(effect, isSample) {
    const {node} = effect, newest = new Map();
    for (const event of this.picture.events) {
      if (event.arrivals[node.index] || !event.isBefore(effect)) continue;
      event.arrivals[node.index] = {event, node, time: Math.max(event.time, effect.time), isBound: true};
      newest.set(event.author, event);
    }
    const causes = isSample ? [] : [...newest.values()];
    for (const cause of causes) {
      if (!causes.some(other => cause.isBefore(other))) node.deliveries.push(cause.arrivals[node.index]);
    }
  }

  #forget() {
    const {picture} = this, surplus = picture.events.sort(byTime).at(-TIMELINE.events - 1);
    picture.forgetBefore(Math.max(picture.end - TIMELINE.ms, surplus ? surplus.time + 1 : 0));
    this.isSample = this.#sampledAt >= picture.start;
  }
}
