// Shows the keys by level, and the values and history of one. It only reads. The part of the URL after
// the # says what is shown, so links and the browser's back button work.

const BROWSING = {pageKeys: 200, versions: 100, previewLength: 200, typingMs: 250};
const CONFLICTS = {different: 'different values', equal: 'equal values', delete: 'put beside a delete'};

// Yields the lines of an answer. If the caller stops early, so does the node.
async function* askLines(path, query, signal, onNotice = () => {}) {
  const response = await fetch(`v1/${path}?${new URLSearchParams(query)}`, {signal});
  if (!response.ok) {
    const {error, hint} = await response.json();
    throw new Error(`${error}; ${hint}`);
  }
  onNotice(response.headers.get('Gossip-Notice') ?? '');
  const reader = response.body.pipeThrough(new TextDecoderStream()).getReader();
  try {
    for (let rest = '', done = false, value; !done;) {
      ({done, value = '\n'} = await reader.read());
      const lines = (rest + value).split('\n');
      rest = lines.pop();
      yield* lines.filter(line => line).map(line => JSON.parse(line));
    }
  } finally {
    reader.cancel().catch(() => {});
  }
}

// Bytes that are no UTF-8 are shown as the command shows them.
function valueText({data, data_base64}) {
  if (data_base64 === undefined) return data;
  return atob(data_base64).replace(/[^ -[\]-~]/g, byte => `\\x${byte.charCodeAt(0).toString(16).padStart(2, '0')}`);
}

class KeyBrowser {
  #listed = null;  // The part of the state that the list is for.
  #shown = null;
  #last = '';
  #count = 0;
  #listing = new AbortController();
  #reading = new AbortController();
  #typing = 0;

  constructor() {
    addEventListener('hashchange', () => this.#show());
    panel('search').addEventListener('input', () => {
      clearTimeout(this.#typing);
      this.#typing = setTimeout(() => location.replace(this.#link({search: panel('search').value})), BROWSING.typingMs);
    });
    panel('only-conflicts').addEventListener('change', ({target}) => location.assign(this.#link({conflicts: target.checked ? '1' : ''})));
    panel('more').addEventListener('click', () => this.#listMore());
    panel('reload').addEventListener('click', () => {
      this.#listed = this.#shown = null;
      this.#show();
    });
    this.#show();
  }

  get #state() {
    const query = new URLSearchParams(location.hash.replace(/^#values\??/, ''));
    return Object.fromEntries(['folder', 'search', 'conflicts', 'key'].map(name => [name, query.get(name) ?? '']));
  }

  #link(changes) {
    return `#values?${new URLSearchParams(Object.entries({...this.#state, ...changes}).filter(([, text]) => text))}`;
  }

  #anchor(text, changes) {
    return Object.assign(element('a', '', clean(text)), {href: this.#link(changes)});
  }

  #show() {
    const isOpen = location.hash.startsWith('#values');
    const {folder, search, conflicts, key} = this.#state, listed = JSON.stringify([folder, search, conflicts]);
    document.body.classList.toggle('is-browsing', isOpen);
    panel('browser').hidden = !isOpen;
    panel(isOpen ? 'to-values' : 'to-events').setAttribute('aria-current', 'page');
    panel(isOpen ? 'to-events' : 'to-values').removeAttribute('aria-current');
    if (!isOpen) {
      this.#listed = this.#shown = null;
      return;
    }
    if (listed !== this.#listed) this.#beginList();
    if (key !== this.#shown) this.#showKey(key);
    [this.#listed, this.#shown] = [listed, key];
    for (const link of panel('keys').querySelectorAll('a')) link.toggleAttribute('data-chosen', link.dataset.key === key);
  }

  #beginList() {
    const {folder, search, conflicts} = this.#state;
    const levels = folder.match(/[^/]*\/|[^/]+/g) ?? [];
    if (document.activeElement !== panel('search')) panel('search').value = search;
    panel('only-conflicts').checked = conflicts !== '';
    panel('trail').replaceChildren(this.#anchor('all keys', {folder: '', search: '', key: ''}), ...levels.map(
      (level, index) => this.#anchor(level, {folder: levels.slice(0, index + 1).join(''), search: '', key: ''})));
    panel('keys').replaceChildren();
    [this.#last, this.#count] = ['', 0];
    this.#listMore();
  }

  // A search, or a list of conflicts, goes through all levels.
  async #listMore() {
    const {folder, search, conflicts} = this.#state, escaped = text => text.replace(/[*?[\\]/g, '\\$&');
    const query = {prefix: folder, after: this.#last, limit: BROWSING.pageKeys};
    if (search) query.match = `${escaped(folder)}*${escaped(search)}*`;
    if (conflicts) query.conflicts = 1;
    if (!search && !conflicts) query.delimiter = '/';
    this.#listing.abort();
    const {signal} = this.#listing = new AbortController(), before = this.#count;
    let notice = '';
    panel('more').hidden = true;
    setText(panel('listed'), 'Reading…');
    try {
      for await (const line of askLines('keys', query, signal, text => notice = text)) {
        if (signal.aborted) return;
        panel('keys').append(this.#item(line, folder));
        this.#last = line.folder ?? line.key;
        this.#count++;
      }
      panel('more').hidden = this.#count - before < BROWSING.pageKeys;
      const found = this.#count === 0 ? 'No keys' : `${panel('more').hidden ? '' : 'The first '}${counted(this.#count, 'name')}`;
      setText(panel('listed'), `${found}${notice && `; ${notice}`}.`);
    } catch (error) {
      if (!signal.aborted) setText(panel('listed'), `The list is not complete: ${error.message}`);
    }
  }

  #item({folder, key, conflict}, above) {
    const link = this.#anchor((folder ?? key).slice(above.length) || key, folder ? {folder, key: ''} : {key});
    if (key) link.dataset.key = key;
    link.toggleAttribute('data-chosen', key === this.#state.key);
    return element('li', folder ? 'folder' : '', link, element('span', 'unsure', CONFLICTS[conflict] ?? ''));
  }

  async #showKey(key) {
    this.#reading.abort();
    const {signal} = this.#reading = new AbortController();
    panel('key').replaceChildren(element('p', 'gone', key ? 'Reading…' : 'Choose a key to see its value and its history.'));
    if (!key) return;
    try {
      const [found] = await Array.fromAsync(askLines('value', {key}, signal)), versions = [];
      let notice = '';
      for await (const version of askLines('history', {key}, signal, text => notice = text))
        if (versions.push(version) > BROWSING.versions) break;
      if (signal.aborted) return;
      panel('key').replaceChildren(element('h2', '', clean(key)), ...this.#values(found), ...this.#history(versions, notice));
    } catch (error) {
      if (!signal.aborted) panel('key').replaceChildren(element('p', 'alarm', `The key cannot be read: ${error.message}`));
    }
  }

  #values({values, concurrent_delete}) {
    const said = [values.length > 1 && `${values.length} values, whose writers did not know of each other. gossip resolve merges them.`,
                  concurrent_delete && 'Somebody deleted this key at the same time, and the put has won.',
                  values.length === 0 && 'The key has no value.'];
    const sides = values.map(value => element('figure', '',
      element('figcaption', '', [value.dot, new Date(value.time).toLocaleString(), value.ttl_ms && `ttl ${ageText(value.ttl_ms)}`,
                                 value.data_base64 !== undefined && 'no UTF-8', value.data === '' && 'empty'].filter(Boolean).join(' · ')),
      element('pre', '', valueText(value))));
    return [...said.filter(Boolean).map(text => element('p', 'unsure', text)), element('div', 'sides', ...sides)];
  }

  #history(versions, notice) {
    const rows = versions.slice(0, BROWSING.versions).map(version => {
      const text = version.deleted ? 'deleted' : valueText(version), line = text.slice(0, BROWSING.previewLength).split('\n')[0];
      const shown = line === text ? text : element('details', '', element('summary', '', line), element('pre', '', text));
      return element('tr', version.present ? 'present' : 'gone', element('td', '', new Date(version.time).toLocaleString()),
                     element('td', '', version.dot), element('td', '', version.present ? 'present' : 'replaced'),
                     element('td', version.deleted ? 'deleted' : '', shown));
    });
    const more = versions.length > BROWSING.versions ? 'These are the last versions; gossip get --history lists all.' : notice;
    return [element('h2', '', 'History'), element('table', '', element('tbody', '', ...rows)), element('p', 'gone', more)];
  }
}

new KeyBrowser();
