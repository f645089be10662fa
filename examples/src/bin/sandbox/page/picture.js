//! A timeline as a grid: a column for each event, and rows for callers, caches and the source.
//! Columns show order, not duration, so that a race of a millisecond is as visible as an hour of waiting.

import { button } from '/actuator/hydracache/ui/components.js';
import { h } from '/actuator/hydracache/ui/dom.js';

const MAX_EVENTS = 300;

const LOOKS = {
  'cache-hit': 'hit',
  'stale-served': 'hit',
  'cache-miss': 'miss',
  'load-started': 'load',
  'cache-load': 'load',
  'load-discarded': 'discarded',
  'load-failed': 'bad',
  'invalidation-started': 'invalidation',
  invalidation: 'invalidation',
  error: 'bad',
  wait: 'wait',
};

export const shownEvents = (report) => report.timeline.slice(0, MAX_EVENTS);

export function clock(ms) {
  if (ms < 1000) return `${Math.round(ms)} ms`;
  if (ms < 60_000) return `${Number((ms / 1000).toFixed(1))} s`;
  const two = (number) => String(Math.floor(number) % 60).padStart(2, '0');
  return `${Math.floor(ms / 3_600_000)}:${two(ms / 60_000)}:${two(ms / 1000)}`;
}

const isIn = (of, name) => (item) => item.lane.of === of && item.lane.name === name;
const distinct = (list) => [...new Set(list)];

/** The style of something that covers the events from `first` to `last`. Column 1 has the names. */
const columns = (first, last = first) => ({ 'grid-column': `${first + 2} / ${last + 3}` });

/** `chosen` is the position of an event, after which nothing is drawn, or -1 to draw all. */
export function picture(report, chosen) {
  const events = shownEvents(report).map((event, at) => ({ ...event, at }));
  const scene = { events, chosen, now: chosen < 0 ? events.length - 1 : chosen };
  const callers = distinct(events.filter(({ lane }) => lane.of === 'caller').map(({ lane }) => lane.name));
  const cache = (name) => (report.nodes.length > 1 ? `Node ${name}` : 'Cache');
  return h(
    'div',
    { class: 'scroll', tabindex: 0, role: 'group', 'aria-label': 'Timeline' },
    h(
      'div',
      { class: 'lab-picture', style: { '--events': Math.max(events.length, 1) } },
      chapters(report.steps, events),
      callers.map((name) => lane(scene, name, isIn('caller', name))),
      report.nodes.map((name) => lane(scene, cache(name), isIn('node', name))),
      lane(scene, 'Source', isIn('source')),
      axis(scene, report.real_time),
    ),
  );
}

function row(kind, name, ...items) {
  return h('div', { class: `lab-row ${kind}` }, h('span', { class: 'lab-name', title: name }, name), items);
}

/** Neighbouring events for which `describe` says the same, as `{ first, last, what }`. */
function stretches(events, describe) {
  const found = [];
  for (const event of events) {
    const [what, latest] = [describe(event), found.at(-1)];
    if (latest && JSON.stringify(latest.what) === JSON.stringify(what)) latest.last = event.at;
    else found.push({ first: event.at, last: event.at, what });
  }
  return found.filter(({ what }) => what);
}

/** A step with a name begins a chapter. */
function chapters(steps, events) {
  const found = stretches(events, ({ step }) => steps.slice(0, step + 1).findLast(({ name }) => name)?.name);
  const chapter = ({ first, last, what }) => h('b', { style: columns(first, last), title: what }, what);
  return found.length > 0 && row('lab-chapters', '', found.map(chapter));
}

function lane(scene, name, belongs) {
  const keys = distinct(scene.events.flatMap(({ holdings }) => holdings.filter(belongs).map(({ key }) => key)));
  const rows = tracks(scene.events.filter(belongs), scene.events.length - 1);
  const draw = (track, at) => row('', at ? '' : name, track.map((span) => bar(scene, span)));
  return h(
    'div',
    { class: 'lab-lane' },
    (rows.length || keys.length ? rows : [[]]).map(draw),
    keys.map((key) => values(scene, `${name} has ${key}`, (held) => belongs(held) && held.key === key)),
  );
}

/** Joins each beginning with its ends, and gives what overlaps a row of its own. */
function tracks(events, end) {
  const rows = [];
  for (const first of events.filter(({ since }) => since === null)) {
    const marks = [first, ...events.filter(({ since }) => since === first.at)];
    const isOpen = marks.length === 1 && ['load-started', 'wait', 'invalidation-started'].includes(first.kind);
    const span = { marks, first: first.at, last: isOpen ? end : marks.at(-1).at };
    const free = rows.find((spans) => spans.at(-1).last < span.first);
    if (free) free.push(span);
    else rows.push([span]);
  }
  return rows;
}

function bar(scene, { marks, first, last }) {
  const look = marks[0].kind === 'load-started' ? 'load' : 'wait';
  const end = Math.min(last, scene.now);
  const style = { ...columns(first, end), '--columns': end - first + 1 };
  return [
    first < end && h('span', { class: 'lab-bar', 'data-look': look, style }),
    marks.filter(({ at }) => at <= scene.now).map((event) => mark(scene, event)),
  ];
}

function mark({ chosen }, { at, kind, label, count, why, outdated }) {
  const sentence = why.replaceAll('`', '');
  return button([h('i'), h('span', null, label, count > 1 && h('b', null, ` ×${count}`))], `choose ${at}`, {
    class: 'lab-mark',
    style: columns(at),
    title: sentence,
    'data-key': `mark ${at}`,
    'data-look': outdated ? 'bad' : LOOKS[kind],
    'aria-label': sentence,
    'aria-current': at === chosen && 'step',
  });
}

function values({ events, now }, name, isMeant) {
  const band = ({ first, last, what: { value, outdated, lane: place } }) => {
    const text = `${value ?? 'not found'}${outdated ? ' (outdated)' : ''}`;
    const look = outdated ? 'bad' : place.of === 'node' && 'hit';
    return h('span', { class: 'lab-value', 'data-look': look, style: columns(first, last), title: text }, text);
  };
  const found = stretches(events.slice(0, now + 1), ({ holdings }) => holdings.find(isMeant));
  return row('lab-values', name, found.map(band));
}

function axis(scene, isRealTime) {
  const times = stretches(scene.events, ({ at_ms }) => clock(at_ms));
  const tick = ({ first, what }) => h('small', { style: columns(first) }, what);
  return [
    scene.events.some(isIn('clock')) && lane(scene, 'Time passes', isIn('clock')),
    row('lab-axis', isRealTime ? 'Real time' : 'Manual clock', times.map(tick)),
  ];
}
