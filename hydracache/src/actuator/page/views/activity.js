//! What happens at this moment: loads in flight, and invalidations as they arrive.

import { bar } from '../charts.js';
import { area, button, empty, functionLink, isRead, place, table } from '../components.js';
import { h } from '../dom.js';
import { count, duration, plural, time } from '../format.js';
import { invalidateTag, keyLink } from '../keys.js';

export const activity = {
  title: () => 'Activity',
  readsEachCache: true,
  reads: ({ root }) => root.caches.map((cache) => `caches/${encodeURIComponent(cache)}/diagnostics`),
  render({ data, root, ui }) {
    const inFlight = root.caches.flatMap((cache) => data[`caches/${encodeURIComponent(cache)}/diagnostics`].in_flight);
    return [loading(inFlight, root), happened(ui, root)];
  },
};

// ------------------------------------------------------------------------------------------ loads in flight

function loading(loads, root) {
  const question = 'What is loading right now?';
  if (!loads.length) return area({ question, level: 1, answer: 'Nothing. Most loads end before this page can ask.' });
  const oldestFirst = [...loads].sort((a, b) => b.age_ms - a.age_ms);
  const waiting = loads.reduce((total, load) => total + load.waiting, 0);
  const longest = Math.max(...loads.map((load) => Math.max(load.age_ms, load.usual_ms)));
  const columns = [
    { label: 'Key', kind: 'first', cell: (load) => keyLink(load.key, root) },
    { label: 'Function', kind: 'wide', cell: (load) => load.function && functionLink(load.function) },
    { label: 'Age', kind: 'number', cell: (load) => duration(load.age_ms) },
    {
      label: 'Compared with usual',
      kind: 'bars wider',
      cell: (load) =>
        h(
          'span',
          { class: 'against', style: { '--usual': load.usual_ms / longest } },
          bar(load.age_ms / longest, load.age_ms > load.usual_ms ? 'lost' : ''),
        ),
    },
    {
      label: 'Waiting',
      kind: 'number',
      hint: 'Callers that wait for this load',
      cell: (load) =>
        load.state === 'caller_gone'
          ? h(
              'span',
              { class: 'badge', title: 'The caller has gone; the load finishes in the background' },
              'caller gone',
            )
          : count(load.waiting),
    },
    root.cluster && { label: 'Node', kind: 'wider', cell: (load) => load.node },
  ].filter(Boolean);
  return area(
    {
      question,
      level: 1,
      answer: `${plural(loads.length, 'load')}, the oldest for ${duration(oldestFirst[0].age_ms)}. ${waiting ? `${plural(waiting, 'caller')} wait for them.` : 'Nobody waits.'}`,
    },
    table({
      label: 'Loads in flight',
      columns,
      rows: oldestFirst,
      keyOf: (load) => load.function + load.key,
      kind: 'plain',
    }),
    h('p', { class: 'quiet wider' }, 'The line marks the age that 95% of loads of the function stay below.'),
  );
}

// -------------------------------------------------------------------------------------------- invalidations

const FILTERS = { all: 'All', invalidation: 'Invalidations', load_failed: 'Failures' };

function happened(ui, root) {
  if (!isRead('.events')) ui.listed = [...ui.events];
  const newer = ui.events.filter((event) => event.at > (ui.listed[0]?.at ?? 0)).length;
  const shown = ui.listed.filter((event) => ui.filter === 'all' || event.kind === ui.filter);
  const aside = [
    newer > 0 && h('span', { class: 'quiet' }, `${newer} new when you move away`),
    h(
      'div',
      { class: 'choice', role: 'group', 'aria-label': 'Show' },
      Object.entries(FILTERS).map(([value, text]) =>
        button(text, `filter ${value}`, { 'aria-pressed': String(ui.filter === value) }),
      ),
    ),
  ];
  return area(
    { question: 'What was invalidated, and by whom?', aside, answer: busiest(ui.events) },
    shown.length
      ? table({
          label: 'Events, newest first',
          columns: columns(root),
          rows: shown.slice(0, 60),
          keyOf: (event) => event.id,
          kind: 'plain events',
        })
      : quiet(ui),
  );
}

/** Who causes most of it, as far as this page has seen. */
function busiest(events) {
  const by = new Map();
  const all = events.filter((event) => event.kind === 'invalidation');
  for (const { function: name, by: person } of all) by.set(name ?? person, (by.get(name ?? person) ?? 0) + 1);
  const [[name, times] = []] = [...by].sort(([, a], [, b]) => b - a);
  return all.length > 5 ? `${name} caused ${times} of the last ${all.length} invalidations.` : null;
}

const quiet = ({ filter }) =>
  filter === 'load_failed'
    ? empty('No failed load is recorded.')
    : empty(
        'No invalidation is recorded.',
        'They appear here as soon as an annotated write, a tag or a person removes entries.',
      );

const author = ({ by, function: name }) => (by ? h('b', null, by) : h('span', { class: 'name' }, name));

const columns = (root) =>
  [
    { label: 'Time', kind: 'time', cell: (event) => time(event.at) },
    { label: 'What', kind: 'first', cell: (event) => [what(event, root), h('small', { class: 'narrow' }, 'by ', author(event))] },
    {
      label: 'Entries',
      kind: 'number wide',
      hint: 'Entries that this removed; – where the cache does not count them',
      cell: (event) => (event.entries == null ? '–' : count(event.entries)),
    },
    { label: 'By', kind: 'wide', cell: author },
    {
      label: 'Source',
      kind: 'wider',
      cell: (event) => place(event) ?? h('span', { class: 'quiet' }, event.by ? 'through the actuator' : '–'),
    },
    root.cluster && { label: 'Node', kind: 'wider', cell: (event) => event.node },
    root.writes && !root.hidden && { label: 'Action', kind: 'number', cell: ({ scope, target, cache }) => scope === 'tag' && invalidateTag(target, cache) },
  ].filter(Boolean);

function what({ kind, scope, target, error }, root) {
  if (kind === 'load_failed')
    return [h('span', { class: 'scope error' }, 'failed'), keyLink(target, root), error && h('small', { class: 'cause' }, error)];
  return [
    h('span', { class: 'scope' }, scope),
    scope === 'key' ? keyLink(target, root) : h('span', { class: 'text-key', title: target }, target),
  ];
}
