// A space-time diagram of a Picture, in the elements #diagram and #chosen.
// It has four layers, so that pointing and choosing redraw only the upper ones.

class Diagram {
  chosen = null;   // Events.
  second = null;
  pointed = null;  // A delivery or a notice.
  witness = null;  // {time, nodes, events}
  curve = 'lacking';
  showsExchanges = false;
  labels = [];     // Of the statements, as drawn.
  onChange = () => {};  // Called when the user has changed the choice or the view.
  #stressed = null;
  #isPrinting = false;
  #frame = 0;

  constructor(picture, {live = false, timeText = seconds, tickText = ms => `${ms / 1000} s`} = {}) {
    picture.settle();
    this.picture = picture;
    this.tickText = tickText;
    this.view = new View(picture, live);
    this.narrator = new Narrator(picture, timeText, live);
    this.#build();
    new Pointer(this);
    listenToKeys(this);
    this.draw();
    this.#followWindow();
  }

  #build() {
    this.pens = Object.fromEntries(['lanes', 'arrows', 'events', 'choice'].map(name => [name, new Pen(name)]));
    this.tip = element('div', 'tip');
    this.tip.hidden = true;
    this.spoken = element('div', 'spoken');
    this.spoken.setAttribute('aria-live', 'polite');
    this.plot = element('div', 'plot', ...Object.values(this.pens).map(pen => pen.canvas), this.tip);
    this.toolbar = new Toolbar(this);
    document.getElementById('diagram').replaceChildren(this.plot, this.toolbar.element, this.spoken);
  }

  #followWindow() {
    new ResizeObserver(() => {
      if (this.plot.clientWidth !== this.view.width || this.plot.clientHeight !== this.view.height) this.draw();
    }).observe(this.plot);
    matchMedia('(prefers-color-scheme: dark)').addEventListener('change', () => this.draw());
    for (const type of ['beforeprint', 'afterprint']) {
      addEventListener(type, () => {
        this.#isPrinting = document.documentElement.classList.toggle('printing', type === 'beforeprint');
        this.draw();
      });
    }
  }

  // Shows what was added to the picture, and lets go of events that it has forgotten.
  refresh() {
    const isGone = event => event && this.picture.events[event.index] !== event;
    this.picture.settle();
    this.view.update();
    if (isGone(this.pointed?.event)) this.point(null);
    if (isGone(this.chosen) || isGone(this.second)) this.choose(null);
    this.draw();
  }

  choose(chosen, second = null, witness = null) {
    Object.assign(this, {chosen, second, witness});
    document.getElementById('chosen').replaceChildren(...this.narrator.choice(chosen, second));
    this.plot.classList.toggle('has-choice', chosen !== null);
    this.#drawEvents();
    this.onChange();
  }

  pick(event, isSecond) {
    if (isSecond && event && this.chosen && event !== this.chosen) this.choose(this.chosen, event);
    else this.choose(event);
  }

  point(target) {
    if (target === this.pointed) return;
    this.pointed = target;
    this.tip.replaceChildren(...target ? this.narrator.pointed(target, this.chosen) : []);
    this.#drawChoice();
  }

  // Points at an event for the keyboard: brings it into view, and tells a screen reader.
  visit(event) {
    if (!event) return;
    this.reveal(event.time);
    this.point(writingOf(event));
    this.spoken.replaceChildren(...this.narrator.pointed(this.pointed, this.chosen).filter(part => !part.matches('.clock')));
  }

  reveal(time) {
    if (!this.view.shows(time)) this.move(view => view.pan(view.x(time) - view.middle));
  }

  // change() alters the view. Many changes within a frame are drawn once.
  move(change) {
    change(this.view);
    this.#frame ||= requestAnimationFrame(() => {
      this.#frame = 0;
      this.draw();
      this.onChange();
    });
  }

  stress(node) {
    if (node === this.#stressed) return;
    this.#stressed = node;
    this.#drawLanes();
  }

  showCurve(name) {
    this.curve = name;
    this.draw();
  }

  toggleExchanges() {
    this.showsExchanges = !this.showsExchanges;
    if (this.showsExchanges) waitForExchanges(this.picture);
    else setDepartures(this.picture);
    this.draw();
  }

  draw() {
    const {view, plot, pens} = this;
    plot.style.minHeight = `${view.heightWith(Math.max(HEIGHTS.laneMin, 100 / (view.rows.length || 1)), HEIGHTS.curveMin)}px`;
    plot.style.maxHeight = `${view.heightWith(HEIGHTS.laneMax, HEIGHTS.curveMax)}px`;
    pens.lanes.font(12.5, 600);
    view.layOut(plot.clientWidth, plot.clientHeight, greatest(view.rows, node => pens.lanes.widthOf(node.name)));
    this.lacking = this.picture.nodes.map(node => node.isHidden ? null : lackingByPixel(view, node));
    this.#drawLanes();
    this.#redraw(pens.arrows, pen => {
      const exchanges = this.showsExchanges ? drawExchanges(pen, view) : 0;
      this.toolbar.update(drawArrows(pen, view, this.showsExchanges), exchanges);
    });
    this.#drawEvents();
  }

  // Empties a layer, and draws within the time in view. Dots at the very ends stay whole.
  #redraw(pen, draw) {
    const {view} = this, left = view.left - (view.from > 0 ? 0 : 13), right = view.to < 1 ? view.right : view.width;
    pen.reset(view, this.#isPrinting ? 3 : devicePixelRatio);
    pen.within([left, 0, right - left, view.height], () => draw(pen));
  }

  #drawLanes() {
    const {view} = this, pen = this.pens.lanes;
    this.#redraw(pen, () => {
      drawPartitions(pen, view);
      drawCuts(pen, view);
      for (const node of view.rows) drawLane(pen, view, node, this.lacking[node.index].least);
      drawNotices(pen, view);
    });
    drawFolds(pen, view);
    drawAxis(pen, view, this.tickText);
    drawNames(pen, view);
    this.labels = drawStatements(pen, view);
    drawChecks(pen, view);
    CURVES[this.curve].draw(pen, view, this.lacking, this.#stressed);
  }

  #drawEvents() {
    this.#redraw(this.pens.events, pen => {
      drawTurningPoints(pen, this.view);
      drawEvents(pen, this.view, this.chosen);
    });
    this.#drawChoice();
  }

  #drawChoice() {
    this.#redraw(this.pens.choice, pen => {
      drawChoice(pen, this.view, this.chosen, this.second ?? this.pointed?.event);
      drawDownLabels(pen, this.view);
      if (this.witness) drawWitness(pen, this.view, this.witness);
    });
    this.#placeTip();
  }

  #placeTip() {
    const {tip, view, pointed} = this;
    tip.hidden = !pointed || !view.shows(pointed.time);
    if (tip.hidden) return;
    const [x, y] = view.place(pointed), fitsBelow = y + 18 + tip.offsetHeight < view.height;
    tip.style.left = `${clamp(x + 16, 0, view.width - tip.offsetWidth)}px`;
    tip.style.top = `${fitsBelow ? y + 18 : Math.max(0, y - tip.offsetHeight - 16)}px`;
  }
}
