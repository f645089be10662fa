//! A timeline as a grid: a column for each event, and rows for callers, caches and the source.
//! Columns show order, not duration, so that a race of a millisecond is as visible as an hour of waiting.

import { button } from '/actuator/hydracache/ui/components.js';
import { h } from '/actuator/hydracache/ui/dom.js';
import { wholePart } from './parts.js';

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
  outage: 'outage',
};

/** Events whose bar goes on until another event ends it. */
const BEGINNINGS = ['load-started', 'wait', 'invalidation-started', 'outage'];

const isIn = (of, name) => (item) => item.lane.of === of && item.lane.name === name;
const distinct = (list) => [...new Set(list)];

/** The style of something that covers the events from `first` to `last`. Column 1 has the names. */
const columns = (first, last = first) => ({ 'grid-column': `${first + 2} / ${last + 3}` });

/** `chosen` is the position of an event, after which nothing is drawn, or -1 to draw all. */
export function picture(report, parts, chosen) {
  // All parts have the same columns, so that two versions of a story can be compared from top to bottom.
  const style = { '--events': Math.max(1, ...parts.map(({ length }) => length)) };
  const scene = (events) => ({ events, chosen, past: events.filter(({ at }) => chosen < 0 || at <= chosen) });
  return h(
    'div',
    { class: 'scroll', tabindex: 0, role: 'group', 'aria-label': 'Timeline' },
    h('div', { class: 'lab-picture', style }, parts.map((events) => part(report, scene(events)))),
  );
}

function part(report, scene) {
  const { nodes, real_time } = report;
  const callers = scene.events.filter(({ lane }) => lane.of === 'caller').map(({ lane }) => lane.name);
  return h(
    'div',
    { class: 'lab-part' },
    chapters(scene, scene.chosen < 0 ? wholePart(report, scene.events[0]) : scene.past),
    distinct(callers).map((name) => lane(scene, name, isIn('caller', name))),
    nodes.map((name) => lane(scene, nodes.length > 1 ? `Node ${name}` : 'Cache', isIn('node', name))),
    lane(scene, 'Source', isIn('source')),
    axis(scene, real_time ? 'Real time' : 'Simulated time'),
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
    if (latest && JSON.stringify(latest.what) === JSON.stringify(what)) latest.last = event.column;
    else found.push({ first: event.column, last: event.column, what });
  }
  return found.filter(({ what }) => what);
}

function chapters({ events }, scored) {
  const title = ({ first, last, what }) => h('b', { style: columns(first, last) }, h('span', null, what));
  const titles = stretches(events, ({ chapter }) => chapter).map(title);
  return h('div', { class: 'lab-row lab-chapters' }, score(scored), titles);
}

/** What a cache is judged by: how often it asked the source, and how often its answer was wrong. */
function score(events) {
  const sum = (counts, noun) => {
    const total = events.filter(counts).reduce((all, { count }) => all + count, 0);
    return `${total} ${noun}${total === 1 ? '' : 's'}`;
  };
  const isWrong = ({ outdated }) => outdated;
  return h(
    'span',
    { class: 'lab-name lab-score', 'data-look': events.some(isWrong) && 'bad' },
    `${sum(({ kind }) => kind === 'load-started', 'load')}, ${sum(isWrong, 'wrong answer')}`,
  );
}

function lane(scene, name, belongs) {
  const holdings = scene.events.flatMap((event) => event.holdings).filter(belongs);
  const keys = distinct(holdings.map(({ key }) => key));
  const rows = tracks(scene.events.filter(belongs), scene.events.length - 1);
  const draw = (track, at) => row('', at ? '' : name, track.map((span) => bar(scene, span)));
  const place = name.toLowerCase();
  return h(
    'div',
    { class: 'lab-lane' },
    (rows.length || keys.length ? rows : [[]]).map(draw),
    keys.map((key) => values(scene, `${key} in ${place}`, (held) => belongs(held) && held.key === key)),
  );
}

/** Joins each beginning with its ends, and gives what overlaps a row of its own. */
function tracks(events, end) {
  const rows = [];
  for (const first of events.filter(({ since }) => !events.some(({ id }) => id === since))) {
    const marks = [first, ...events.filter(({ since }) => since === first.id)];
    const isOpen = marks.length === 1 && BEGINNINGS.includes(first.kind);
    const span = { marks, first: first.column, last: isOpen ? end : marks.at(-1).column };
    const free = rows.find((spans) => spans.at(-1).last < span.first);
    if (free) free.push(span);
    else rows.push([span]);
  }
  return rows;
}

function bar(scene, { marks, first, last }) {
  const look = { 'load-started': 'load', outage: 'outage' }[marks[0].kind] ?? 'wait';
  const isCrowd = marks[0].count > 1;
  const end = Math.min(last, scene.past.length - 1);
  const style = { ...columns(first, end), '--columns': end - first + 1 };
  return [
    first < end && h('span', { class: 'lab-bar', 'data-look': look, 'data-crowd': isCrowd, style }),
    marks.map((event) => mark(scene, event)),
    look === 'load' && scene.past.slice(first, end + 1).filter(concerns(marks[0])).map(crossing),
  ];
}

const concerns = (load) => ({ kind, key }) => kind === 'invalidation' && key === load.key;

/** Repeats an invalidation on the bar of a load that it overtakes. */
function crossing({ column }) {
  const attributes = { class: 'lab-crossing', 'data-look': 'invalidation', style: columns(column) };
  return h('span', attributes, h('i'), 'overtaken');
}

function mark({ chosen }, { at, column, kind, label, count, why, outdated }) {
  const sentence = why.replaceAll('`', '');
  return button([h('i'), h('span', null, label, count > 1 && h('b', null, ` ×${count}`))], `choose ${at}`, {
    class: 'lab-mark',
    style: columns(column),
    title: sentence,
    'data-key': `mark ${at}`,
    // It keeps its room, so that rows stay in place from step to step.
    'data-future': chosen >= 0 && at > chosen,
    'data-look': outdated ? 'bad' : LOOKS[kind],
    'aria-label': sentence,
    'aria-current': at === chosen && 'step',
  });
}

function values({ events, past }, name, isMeant) {
  const isCache = events.some(({ holdings }) => holdings.find(isMeant)?.lane.of === 'node');
  const describe = ({ holdings }) => {
    const held = holdings.find(isMeant);
    if (!held) return isCache && { text: 'no fresh value', look: 'empty' };
    const text = held.value ?? 'not found';
    if (held.outdated) return { text: `${text}: wrong`, look: 'bad' };
    return { text, look: isCache && 'hit' };
  };
  const band = ({ first, last, what: { text, look } }) => {
    const attributes = { class: 'lab-value', 'data-look': look, style: columns(first, last), title: text };
    return h('span', attributes, h('span', null, text));
  };
  return row('lab-values', name, stretches(past, describe).map(band));
}

function axis(scene, name) {
  const isJump = isIn('clock');
  const times = stretches(scene.past, (event) => !isJump(event) && event.time);
  const tick = ({ first, what }) => h('small', { style: columns(first) }, what);
  return row('lab-axis', name, times.map(tick), scene.past.filter(isJump).map((event) => mark(scene, event)));
}
