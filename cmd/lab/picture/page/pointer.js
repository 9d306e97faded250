// Mouse and fingers: pointing, choosing, dragging, pinching and the wheel.

const REACH = {mouse: 14, touch: 24};  // How many pixels a pointer may be off.

const writingOf = event => event.arrivals[event.node.index];

// What is at a place: the writing of an event, a notice, or the end of an arrow. Else null.
function targetAt(view, {x, y}, reach) {
  const nodes = view.rows.filter(node => Math.abs(view.y(node) - y) <= reach);
  const from = Math.max(view.firstTime, view.timeAt(x - reach)), to = Math.min(view.lastTime, view.timeAt(x + reach));
  const nearest = (listOf, limit, below = 0) => closest(
    nodes.flatMap(node => during(listOf(node), from, to)),
    ({time, node}) => Math.hypot(view.x(time) - x, view.y(node) + below - y), limit);
  const notice = nearest(node => node.notices.map(told => ({...told, node})), 5, Math.min(10, view.lane));
  const event = nearest(node => node.written, reach);
  return notice ?? (event ? writingOf(event) : nearest(node => node.deliveries, reach / 2));
}

// Events of one moment lie on each other. Each click on them gives the next.
function nextInPile(event, chosen) {
  const pile = during(event.node.written, event.time, event.time);
  return pile[(pile.indexOf(chosen) + 1) % pile.length];
}

class Pointer {
  #pressed = new Map();  // The last x of each pointer that is down.
  #hasDragged = false;

  constructor(diagram) {
    this.diagram = diagram;
    const on = (type, handle) => diagram.plot.addEventListener(type, input => {
      const box = diagram.plot.getBoundingClientRect();
      handle.call(this, input, {x: input.clientX - box.left, y: input.clientY - box.top});
    }, {passive: false});
    on('pointerdown', this.#press);
    on('pointermove', this.#move);
    on('pointerup', this.#release);
    on('pointercancel', input => this.#pressed.delete(input.pointerId));
    on('pointerleave', this.#leave);
    on('wheel', this.#turnWheel);
  }

  #press(input, {x}) {
    if (input.button !== 0) return;
    this.#pressed.set(input.pointerId, x);
    this.#hasDragged = this.#pressed.size > 1;
    this.diagram.plot.setPointerCapture(input.pointerId);
  }

  #move(input, place) {
    const {diagram} = this, {view} = diagram;
    if (this.#pressed.has(input.pointerId)) {
      this.#drag(input.pointerId, place.x);
      return;
    }
    diagram.stress(place.x < view.left - REACH.mouse ? view.nodeAt(place.y) : null);
    diagram.point(targetAt(view, place, REACH.mouse));
  }

  #drag(id, x) {
    const last = this.#pressed.get(id), [, anchor] = [...this.#pressed].find(([other]) => other !== id) ?? [];
    if (!this.#hasDragged && Math.abs(x - last) <= 6) return;
    this.#hasDragged = true;
    this.#pressed.set(id, x);
    const spread = finger => Math.max(20, Math.abs(finger - anchor));
    this.diagram.move(view => anchor === undefined ? view.pan(last - x) : view.zoom(spread(last) / spread(x), anchor));
  }

  // A finger has no Shift key: its second tap is the second choice, and the third starts anew.
  #release(input, place) {
    if (!this.#pressed.delete(input.pointerId) || this.#hasDragged) return;
    const {diagram} = this, isTouch = input.pointerType !== 'mouse';
    const target = targetAt(diagram.view, place, isTouch ? REACH.touch : REACH.mouse);
    diagram.point(target?.event ? null : target);
    const isWriting = target?.event && target === writingOf(target.event);
    const event = isWriting ? nextInPile(target.event, diagram.second ?? diagram.chosen) : target?.event;
    diagram.pick(event ?? null, input.shiftKey || (isTouch && !diagram.second));
  }

  #leave(input) {
    if (input.pointerType !== 'mouse') return;
    this.diagram.stress(null);
    this.diagram.point(null);
  }

  #turnWheel(input, {x}) {
    const pixels = input.deltaMode === WheelEvent.DOM_DELTA_PIXEL ? 1 : 30;
    if (this.diagram.view.isWhole() && input.deltaY > 0) return;  // Nothing to zoom out of: the page scrolls.
    input.preventDefault();
    if (Math.abs(input.deltaX) > Math.abs(input.deltaY)) this.diagram.move(view => view.pan(input.deltaX * pixels));
    else this.diagram.move(view => view.zoom(Math.exp(input.deltaY * pixels * 0.002), x));
  }
}
