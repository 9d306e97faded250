// Reads what packing.c has written. The lists of kinds follow the enums there and in picture.h.

const ORIGINS = ['own', 'unknown', 'writer', 'other'];
const VIAS = [undefined, 'push', 'exchange'];
const ANSWERS = ['none', 'in step', 'different'];
const PAYLOADS = ['text', 'bytes', 'delete', 'internal'];
const SPANS = ['down', 'paused', 'side', 'cut'];
const MARKS = ['statement', 'notice', 'restore', 'floor', 'eviction', 'leave'];
const UTF8 = new TextDecoder('utf-8', {ignoreBOM: true});

const cutShort = text => text.replace(/\ufffd?$/, '…');  // The cut can fall into a character.

class PackedRun {
  picture = new Picture();
  #data;
  #position = 0;

  constructor(base64) {
    this.#data = atob(base64);
    // A seed can be too large for a number.
    this.verdict = JSON.parse(this.#text().replace(/("seed":\s*)(\d+)([,}\s])/, '$1"$2"$3'));
    this.picture.end = this.#number();
    this.#names();
    this.#deliveries();
    this.#each(() => this.#span());
    this.#each(() => this.#mark());
    this.#exchanges();
    this.#traffic();
    for (const event of this.picture.events) this.#payload(event);
  }

  #number() {
    for (let number = 0, weight = 1; ; weight *= 128) {
      const byte = this.#data.charCodeAt(this.#position++);
      number += (byte & 127) * weight;
      if (!(byte & 128)) return number;
    }
  }

  #step() {
    const number = this.#number();
    return number % 2 ? -(number + 1) / 2 : number / 2;
  }

  #bytes() {
    const bytes = new Uint8Array(this.#number());
    for (let i = 0; i < bytes.length; i++) bytes[i] = this.#data.charCodeAt(this.#position++);
    return bytes;
  }

  #text(bytes = this.#bytes()) {
    return UTF8.decode(bytes);
  }

  #node() {
    return this.picture.nodes[this.#number()];
  }

  #each(read) {
    for (let left = this.#number(); left > 0; left--) read();
  }

  #emptyClock() {
    return this.picture.authors.map(() => 0);
  }

  // Changes base, and returns a copy.
  #clock(base) {
    for (let author = this.#number(); author > 0; author = this.#number()) base[author - 1] += this.#step();
    return base.slice();
  }

  #names() {
    this.#each(() => this.picture.addNode(this.#text()));
    this.#each(() => this.picture.addAuthor(this.#text(), this.#node()));
  }

  #event(node, time, lane) {
    const {picture} = this, author = picture.authors[this.#number()];
    const event = picture.addEvent({author, node, time, seq: this.#number(), clock: this.#clock(lane.clock)});
    let replaced = picture.events[this.#number() - 1];
    if (!replaced) return;
    while (replaced.replacedBy) replaced = replaced.replacedBy;  // Every copy names the original.
    event.replaces = replaced;
    replaced.replacedBy = event;
    replaced.voidAt = time;
  }

  #deliveries() {
    const {picture} = this, lanes = picture.nodes.map(() => ({clock: this.#emptyClock(), event: 0}));
    let time = 0;
    this.#each(() => {
      const head = this.#number(), origin = ORIGINS[head % ORIGINS.length], node = this.#node(), lane = lanes[node.index];
      const rest = Math.floor(head / ORIGINS.length);
      time += Math.floor(rest / VIAS.length);
      if (origin === 'own') {
        this.#event(node, time, lane);
        return;
      }
      lane.event += this.#step();
      const event = picture.events[lane.event];
      const from = origin === 'other' ? this.#node() : origin === 'writer' ? event.node : undefined;
      picture.addDelivery(event, node, time, from).via = VIAS[rest % VIAS.length];
      lane.clock[event.author.index] = event.seq;
    });
  }

  #span() {
    const {nodes, partitions, cuts} = this.picture;
    const kind = SPANS[this.#number()], from = this.#number(), to = this.#number();
    const node = this.#node(), other = this.#number(), text = this.#text();
    if (kind === 'side' && node.index === 0) partitions.push({from, to, sides: []});
    if (kind === 'side') partitions.at(-1).sides.push(other);
    else if (kind === 'cut') cuts.push({from, to, sender: node, receiver: nodes[other]});
    else node.downs.push({from, to, text});
  }

  #mark() {
    const kind = MARKS[this.#number()], time = this.#number(), node = this.#node();
    const text = this.#text().trim(), clock = this.#clock(this.#emptyClock());
    if (kind === 'statement') this.picture.statements.push({time, text: withRanges(text)});
    else node.notices.push({time, text, label: labelOf(kind, text)});
    if (kind === 'restore') node.restores.push({time, clock});
    if (kind === 'floor') node.floors.push({time, clock});
    if (kind === 'eviction' || kind === 'leave') node.outAt = Math.min(node.outAt, time);
    if (kind !== 'eviction') return;
    for (const event of this.picture.events) {
      if (event.author.node === node && event.seq > clock[event.author.index]) event.voidAt = Math.min(event.voidAt, time);
    }
  }

  #exchanges() {
    let time = 0;
    this.picture.exchangesLeftOut = this.#number();
    this.#each(() => {
      time += this.#number();
      const head = this.#number(), took = Math.floor(head / ANSWERS.length), answer = ANSWERS[head % ANSWERS.length];
      this.picture.exchanges.push({time, took, answer, node: this.#node(), peer: this.#node()});
    });
  }

  #traffic() {
    const {traffic} = this.picture;
    this.#each(() => traffic.push({time: this.#number(), datagrams: this.#number(), bytes: this.#number()}));
    if (traffic.length > 0) traffic.unshift({time: 0, datagrams: 0, bytes: 0});
  }

  #payload(event) {
    const keySize = this.#number(), key = keySize ? this.#bytes() : null;
    if (key) event.key = key.length < keySize ? cutShort(this.#text(key)) : this.#text(key);
    const kind = PAYLOADS[this.#number()], size = this.#number(), bytes = this.#bytes();
    if (kind === 'text') event.text = this.#text(bytes);
    if (kind === 'bytes') event.text = '0x' + Array.from(bytes, byte => byte.toString(16).padStart(2, '0')).join('');
    event.isDelete = kind === 'delete';
    if (event.isDelete) event.note = `It deletes ${key ? 'this' : 'a'} key.`;
    if (kind === 'internal') event.note = 'The node wrote it to open an epoch, or to leave.';
    if (bytes.length === size || !event.text) return;
    event.text = cutShort(event.text);
    event.note = `events.jsonl has all ${count(size)} bytes.`;
  }
}

// What the diagram writes at a mark, if anything.
function labelOf(kind, text) {
  if (kind === 'restore') return /forgot/.test(text) ? 'clock forgotten' : 'restored';
  if (kind === 'leave') return /removed/.test(text) ? 'removed' : 'left';
  return kind === 'eviction' ? 'evicted' : '';
}

// "kill n1 n2 n3 n4" becomes "kill n1…n4".
function withRanges(text) {
  const successor = word => word.replace(/\d+$/, digits => Number(digits) + 1), runs = [];
  for (const word of text.split(' ')) {
    if (runs.length > 0 && /^[a-z].*\d$/i.test(word) && successor(runs.at(-1).at(-1)) === word) runs.at(-1).push(word);
    else runs.push([word]);
  }
  return runs.map(run => run.length > 3 ? `${run[0]}…${run.at(-1)}` : run.join(' ')).join(' ');
}
