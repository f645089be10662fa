//! The functions with `#[memoize]`, at the end of the overview. They have counters, but no times.

import { area, button, shortName, table } from '../components.js';
import { h } from '../dom.js';
import { count, percent, plural } from '../format.js';

const calls = (fn) => fn.hits + fn.loads;

const COLUMNS = [
  {
    label: 'Function',
    kind: 'first',
    cell: (fn) => [
      h('span', { class: 'name', title: `${fn.name} in ${fn.file}:${fn.line}` }, shortName(fn.name)),
      !fn.enabled && h('span', { class: 'badge' }, 'off'),
    ],
  },
  { label: 'Hit ratio', kind: 'number', cell: (fn) => (calls(fn) ? percent(fn.hits / calls(fn)) : '–') },
  { label: 'Hits', kind: 'number wide', cell: (fn) => count(fn.hits) },
  { label: 'Loads', kind: 'number wide', hint: 'Runs of the body', cell: (fn) => count(fn.loads) },
  { label: 'Evictions', kind: 'number wider', cell: (fn) => count(fn.evictions) },
  { label: 'Entries', kind: 'number', cell: (fn) => count(fn.entries) },
  {
    label: 'Capacity',
    kind: 'number wider',
    hint: 'For each instance of a generic function. A recursion can exceed the default',
    cell: (fn) => (fn.max_capacity === null ? 'unlimited' : count(fn.max_capacity)),
  },
];

const CLEAR = {
  label: 'Action',
  kind: 'number',
  // A memoized function has no cache, so a dash takes that place.
  cell: (fn) => button('Clear', `ask clear - ${fn.name}`, { class: 'danger', 'aria-label': `Clear ${fn.name}` }),
};

export function memoized(list, { writes, level }) {
  return area(
    {
      question: 'How often do memoized functions hit?',
      answer: summary(list),
      aside: h('span', { class: 'quiet' }, `${plural(list.length, 'function')} since startup`),
      level,
    },
    table({
      label: 'Memoized functions',
      columns: writes ? [...COLUMNS, CLEAR] : COLUMNS,
      rows: list,
      keyOf: (fn) => fn.name,
      kind: 'memoized',
    }),
    h('p', { class: 'quiet' }, 'Memoized calls are not timed, and no other figure on this page includes them.'),
  );
}

function summary(list) {
  const hits = list.reduce((total, fn) => total + fn.hits, 0);
  const all = list.reduce((total, fn) => total + calls(fn), 0);
  return all ? `In ${percent(hits / all)} of ${plural(all, 'call')}.` : 'No calls yet.';
}
