// The keys of the diagram.

const KEYS_HELP = 'Space-time diagram. Arrow keys go from event to event. Enter chooses one, '
  + 'Shift and Enter a second, Escape lets go. Plus and minus zoom.';

function alongLane(event, step) {
  return event.node.written[event.node.written.indexOf(event) + step];
}

function acrossLanes(view, event, step) {
  const writers = view.rows.filter(node => node.written.length > 0), next = writers[writers.indexOf(event.node) + step];
  return next && closest(next.written, other => Math.abs(other.time - event.time));
}

function keyActions(diagram, isShifted) {
  const {view, picture} = diagram, current = diagram.pointed?.event ?? diagram.chosen;
  const walk = next => () => diagram.visit(current ? next() : view.visible(picture.events)[0] ?? picture.events[0]);
  const zoomIn = () => diagram.move(() => view.zoom(0.6, current && view.shows(current.time) ? view.x(current.time) : view.middle));
  return {
    'ArrowRight': walk(() => alongLane(current, 1)),
    'ArrowLeft': walk(() => alongLane(current, -1)),
    'ArrowDown': walk(() => acrossLanes(view, current, 1)),
    'ArrowUp': walk(() => acrossLanes(view, current, -1)),
    'Home': walk(() => current.node.written[0]),
    'End': walk(() => current.node.written.at(-1)),
    'Enter': () => diagram.pick(current, isShifted),
    'Escape': () => { diagram.point(null); diagram.choose(null); },
    '+': zoomIn,
    '=': zoomIn,
    '-': () => diagram.move(() => view.zoom(1 / 0.6)),
    '0': () => diagram.move(() => view.show(0, 1)),
    '[': () => diagram.move(() => view.pan(-view.width / 3)),
    ']': () => diagram.move(() => view.pan(view.width / 3)),
    't': () => diagram.move(() => view.toggleStretch()),
  };
}

function listenToKeys(diagram) {
  diagram.plot.tabIndex = 0;
  diagram.plot.setAttribute('role', 'application');
  diagram.plot.setAttribute('aria-label', KEYS_HELP);
  diagram.plot.addEventListener('keydown', input => {
    const action = keyActions(diagram, input.shiftKey)[input.key];
    const isShortcut = (input.ctrlKey || input.metaKey || input.altKey) && !input.getModifierState('AltGraph');
    if (!action || isShortcut) return;
    input.preventDefault();
    action();
  });
}
