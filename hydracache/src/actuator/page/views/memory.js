//! What more memory would bring, and who uses what there is.

import { bar } from '../charts.js';
import { area, empty, functionLink, functionPath, prose, shortName, table } from '../components.js';
import { h } from '../dom.js';
import { bytes, count, duration, fill, percent, rate, spell } from '../format.js';
import { keyLink, printed } from '../keys.js';

export const memory = {
  title: () => 'Memory',
  readsEachCache: true,
  reads: ({ root }) => root.caches.map((cache) => `caches/${encodeURIComponent(cache)}/diagnostics`),
  render({ data, root }) {
    const shown = root.caches.map((cache) => ofCache(data[`caches/${encodeURIComponent(cache)}/diagnostics`], root));
    return [root.omitted_caches && omitted(root.omitted_caches), shown];
  },
};

const omitted = (caches) =>
  h(
    'p',
    { class: 'quiet' },
    prose(`Caches that neither this page nor the metrics show: ${count(caches)}. Mark short-lived ones \`standalone()\` to make room.`),
  );

const ofCache = (cache, root) => [
  root.caches.length > 1 && h('h1', { class: 'title' }, cache.name),
  whatIf(cache),
  h('div', { class: 'columns even' }, h('div', null, users(cache)), h('div', null, largest(cache, root))),
];

// ------------------------------------------------------------------------------------------------- what if

/** A cache is bounded in bytes or in entries. */
const capacity = ({ capacity_bytes: size, capacity_entries: entries }) =>
  size != null ? bytes(size) : `${count(entries)} entries`;

/** Functions with a size of their own do not use the capacity. */
const commonBytes = ({ weight_bytes: all, functions }) =>
  functions.reduce((rest, fn) => rest - (fn.own_size ? fn.weight_bytes : 0), all);

const used = (cache) =>
  cache.capacity_entries == null
    ? `${bytes(commonBytes(cache))} of ${capacity(cache)} used`
    : `${count(cache.weight)} of ${capacity(cache)} used, about ${bytes(commonBytes(cache))}`;

const TIMES = { 0.5: 'Half', 1: 'Now', 2: 'Twice', 4: 'Four times' };

const ownSizeHint = () =>
  h('p', { class: 'quiet' }, prose('To give one function its own capacity, set its `max_capacity` or `max_bytes`.'));

function whatIf(cache) {
  const question = 'What would more memory bring?';
  if (cache.capacity_entries === 0) return area({ question, level: 1, answer: 'The cache stores nothing, because its size is zero.' });
  if (!cache.what_if) return area({ question, level: 1, answer: 'Not known: the store is a custom one.' });
  const { state, sizes, ready_in_s: left } = cache.what_if;
  const aside = h('span', { class: 'quiet' }, used(cache));
  if (state !== 'ready') {
    return area(
      { question, level: 1, aside, answer: 'Not known yet.' },
      h(
        'p',
        { class: 'quiet' },
        left == null
          ? 'The simulation waits for traffic: it has sampled no call so far.'
          : `The simulation needs about ${spell(left * 1000)} more at the present traffic.`,
      ),
      ownSizeHint(),
    );
  }
  const most = Math.max(...sizes.map((size) => size.misses_per_s));
  const columns = [
    {
      label: 'Size',
      kind: 'first',
      cell: (size) => [
        h('b', null, TIMES[size.times]),
        h('span', { class: 'quiet' }, ` ${capacity(size)}`),
      ],
    },
    { label: 'Hit ratio', kind: 'number', cell: (size) => percent(size.hit_ratio) },
    { label: 'Misses/s', kind: 'number', cell: (size) => rate(size.misses_per_s) },
    {
      label: 'Misses',
      kind: 'bars wide',
      cell: (size) => bar(size.misses_per_s / most, size.times === 1 ? 'lost' : 'lost faint'),
    },
  ];
  return area(
    { question, level: 1, aside, answer: advice(sizes) },
    table({ label: 'Simulated cache sizes', columns, rows: sizes, keyOf: (size) => size.times, kind: 'plain what-if' }),
    h('p', { class: 'quiet' }, 'Simulated from a sample of live traffic; accurate to about 2 points.'),
    ownSizeHint(),
  );
}

function advice(sizes) {
  const at = (times) => sizes.find((size) => size.times === times);
  const [half, now, twice, four] = [at(0.5), at(1), at(2), at(4)];
  const spared = (from, to) => (from.misses_per_s - to.misses_per_s) / from.misses_per_s;
  if (spared(now, twice) > 0.1) {
    const more = spared(twice, four) > 0.1 ? 'Four times the size would avoid even more.' : 'Beyond that it adds little.';
    return `Twice the size would avoid ${percent(spared(now, twice), 0)} of the misses. ${more}`;
  }
  if (spared(half, now) < 0.05) return 'Nothing, and half the size would do.';
  return 'Little. Almost everything that is asked for again already fits.';
}

// ------------------------------------------------------------------------------------------- who uses it?

const OWN_SIZE = { label: 'Own size', kind: 'number wide', cell: (fn) => (fn.own_size ? fill(fn.own_size) : '–') };

function users({ functions, weight_bytes: all }) {
  const rows = functions.filter((fn) => fn.entries).sort((a, b) => b.weight_bytes - a.weight_bytes);
  const question = 'Who uses it?';
  if (!rows.length) return area({ question }, empty('Nothing is stored yet.'));
  const most = rows[0].weight_bytes;
  const columns = [
    { label: 'Function', kind: 'first', cell: (fn) => functionLink(fn.name) },
    { label: 'Memory', kind: 'number', cell: (fn) => bytes(fn.weight_bytes) },
    { label: 'Share of memory', kind: 'bars short wide', cell: (fn) => bar(fn.weight_bytes / most) },
    { label: 'Entries', kind: 'number wide', cell: (fn) => count(fn.entries) },
    ...(rows.some((fn) => fn.own_size) ? [OWN_SIZE] : []),
    {
      label: 'Saved per MB',
      kind: 'number',
      hint: 'Waiting saved in the last 15 minutes for each MB it occupies',
      cell: (fn) => duration(fn.saved_ms / (fn.weight_bytes / 2 ** 20)),
    },
  ];
  return area(
    { question, answer: `${shortName(rows[0].name)} holds ${percent(most / all, 0)} of it.` },
    table({
      label: 'Memory by function',
      columns,
      rows,
      keyOf: (fn) => fn.name,
      hrefOf: (fn) => functionPath(fn.name),
      kind: 'plain',
    }),
  );
}

function largest({ largest: entries }, root) {
  if (!entries.length) return null;
  const columns = [
    { label: 'Key', kind: 'first', cell: (entry) => keyLink(entry.key, root) },
    { label: 'Size', kind: 'number', cell: (entry) => bytes(entry.weight_bytes) },
    { label: 'Hits', kind: 'number', hint: 'At least: each thread reports its hits in batches', cell: (entry) => `≥\u00a0${count(entry.hits)}` },
    { label: 'Age', kind: 'number wide', cell: (entry) => duration(entry.age_ms) },
  ];
  return area(
    {
      question: 'Which entries are the largest?',
      answer: `${printed(entries[0].key)} takes ${bytes(entries[0].weight_bytes)}.`,
    },
    table({ label: 'Largest entries', columns, rows: entries, keyOf: (entry) => entry.key, kind: 'plain' }),
  );
}
