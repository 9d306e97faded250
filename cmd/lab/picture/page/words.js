// Texts, numbers and elements. Users' text enters the page only through element() and Pen.
'use strict';

// Characters that hide in a text, or turn its direction. Joiners stay: emoji and scripts need them.
const INVISIBLE = /[\0-\x08\x0b-\x1f\x7f-\x9f\u061c\u200b\u200e\u200f\u2028-\u202e\u2060-\u206f\ufeff]/g;

const clean = text => String(text).replace(INVISIBLE, '·');
const count = number => String(Math.round(number)).replace(/\B(?=(\d{3})+$)/g, ',');
const counted = (number, one, many = one + 's') => `${count(number)} ${number === 1 ? one : many}`;
const seconds = ms => `${(ms / 1000).toFixed(3)} s`;

function duration(ms) {
  if (ms < 1000) return `${Math.round(ms)} ms`;
  return `${Number((ms / 1000).toFixed(ms < 10000 ? 2 : 1))} s`;
}

function shorten(text, length) {
  const characters = [...text];
  return characters.length > length ? characters.slice(0, length - 1).join('') + '…' : text;
}

// Children that are no elements become text, never markup.
function element(tag, className, ...children) {
  const made = document.createElement(tag);
  if (className) made.className = className;
  made.append(...children.map(child => child instanceof Node ? child : clean(child)));
  return made;
}

function button(text, onClick, label) {
  const made = element('button', '', text);
  if (label) made.setAttribute('aria-label', label);
  made.addEventListener('click', onClick);
  return made;
}

// counters has the order of authors. Of more than most entries, it gives only the number: {a:3 b:1 +5}.
function clockText(authors, counters, most = Infinity) {
  const entries = authors.flatMap(({name}, index) => counters[index] > 0 ? [`${name}:${counters[index]}`] : []);
  return `{${(entries.length > most ? [...entries.slice(0, most - 1), `+${entries.length - most + 1}`] : entries).join(' ')}}`;
}
