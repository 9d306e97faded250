// Builds the page of a run.

function showRun({picture, verdict}) {
  const fill = (selector, children) => document.querySelector(selector).append(...children);
  const heals = healsOf(picture, verdict);
  picture.heals = heals.filter(({took}) => took > 0 && took < Infinity);
  picture.checks = verdict.checks.filter(check => check.reached).map(({time_ms: time, passed}) => ({time, passed})).sort(byTime);
  fill('header', headline(document.title, picture, verdict, heals));
  document.title = `${verdict.passed ? '✓' : '✗'} ${document.title}`;
  document.querySelector('aside').hidden = false;

  const shown = new Diagram(picture);
  fill('#checks', checkItems(shown, verdict));
  fill('#figures', figures(verdict));
  fill('#overview', overview(picture));
  fill('#again', [clean(verdict.again ?? '')]);
  keepInAddress(shown);
  return shown;
}

const diagram = showRun(new PackedRun(document.getElementById('data').textContent));
