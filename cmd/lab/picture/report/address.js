// The address keeps the choice and the view, so that it can be sent with the page:
// #n1:1,n3:1@10000-31300. The second event of one name is n1:1~2.

function eventInAddress(event) {
  const twin = event.twins.indexOf(event);
  return `${encodeURIComponent(event.author.name)}:${event.seq}${twin > 0 ? `~${twin + 1}` : ''}`;
}

function writeAddress({chosen, second, view}) {
  const times = view.isWhole() ? '' : `@${Math.round(view.firstTime)}-${Math.round(view.lastTime)}`;
  history.replaceState(null, '', `#${[chosen, second].filter(Boolean).map(eventInAddress).join(',')}${times}`);
}

function readAddress(diagram) {
  const [names, times] = location.hash.slice(1).replaceAll('%27', "'").split('@'), [, from, to] = /^(\d+)-(\d+)$/.exec(times) ?? [];
  const [chosen = null, second = null] = [...new Set(names.split(','))]
    .map(name => diagram.picture.events.find(event => eventInAddress(event) === name)).filter(Boolean);
  diagram.move(view => Number(from) < Number(to) ? view.showTimes(Number(from), Number(to)) : view.show(0, 1));
  diagram.choose(chosen, second);
}

function keepInAddress(diagram) {
  let timer = 0;
  if (location.hash) readAddress(diagram);
  addEventListener('hashchange', () => readAddress(diagram));
  diagram.onChange = () => {  // Browsers refuse an address for every frame of a drag.
    clearTimeout(timer);
    timer = setTimeout(() => writeAddress(diagram), 100);
  };
}
