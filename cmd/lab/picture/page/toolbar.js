// The buttons below the diagram.

class Toolbar {
  constructor(diagram) {
    const moving = change => () => diagram.move(change);
    this.diagram = diagram;
    this.curves = Object.keys(CURVES).map(name => button(name, () => diagram.showCurve(name)));
    this.stretch = button('stretched time', moving(view => view.toggleStretch()));
    this.fold = button('fold quiet time', moving(view => view.toggleFolds()));
    this.exchanges = button('exchanges', () => diagram.toggleExchanges());
    this.note = element('span', 'undrawn');
    const zoom = [button('−', moving(view => view.zoom(2)), 'zoom out'), button('+', moving(view => view.zoom(0.5)), 'zoom in'),
                  button('all', moving(view => view.show(0, 1)))];
    this.element = element('div', 'toolbar', element('span', '', ...this.curves), element('span', '', ...zoom, this.stretch, this.fold, this.exchanges), this.note);
  }

  update(undrawn, undrawnExchanges) {
    const {view, picture, curve, showsExchanges} = this.diagram;
    for (const choice of this.curves) {
      choice.hidden = !CURVES[choice.textContent].isOffered(picture);
      choice.setAttribute('aria-pressed', choice.textContent === curve);
    }
    this.stretch.hidden = view.moments === null;
    this.stretch.setAttribute('aria-pressed', view.isStretched);
    this.fold.hidden = view.isStretched || view.quiets.length === 0;
    this.fold.setAttribute('aria-pressed', view.isFolded);
    this.exchanges.hidden = picture.exchanges.length === 0;
    this.exchanges.setAttribute('aria-pressed', showsExchanges);
    this.note.textContent = undrawnExchanges ? `${counted(undrawnExchanges, 'exchange is', 'exchanges are')} left out: zoom in.`
      : undrawn ? `${counted(undrawn, 'arrow is', 'arrows are')} left out: zoom in, or point at an event.` : '';
  }
}
