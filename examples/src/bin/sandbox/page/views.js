//! The list of scenarios, and what surrounds the picture of a run.

import { area, button, prose } from '/actuator/hydracache/ui/components.js';
import { h } from '/actuator/hydracache/ui/dom.js';
import { linkTo } from './link.js';
import { hiddenEvents } from './parts.js';
import { picture } from './picture.js';

const LEGEND = [
  ['hit', 'hit: the cache has the answer'],
  ['miss', 'miss: it has none'],
  ['load', 'load: asking the source'],
  ['wait', 'waiting'],
  ['invalidation', 'invalidation: “forget this”'],
  ['discarded', 'load discarded'],
  ['outage', 'outage'],
  ['bad', 'wrong value, or error'],
  ['other', 'an answer, or another step'],
];

const REAL_TIME = 'This one runs in real time. A cluster can take half a minute.';

const heading = (title, text) =>
  h('div', { class: 'lab-heading' }, h('h1', { class: 'title' }, title), h('p', null, prose(text)));

export const notice = (text) => h('p', { class: 'silence' }, h('span', null, prose(text)));

/** A problem of a run begins with its line, to which a button leads. */
function problem(text) {
  const [, line] = text.match(/^line (\d+):/) ?? [];
  return h('p', { class: 'silence' }, h('span', null, prose(text)), line && button('Show the line', `line ${line}`));
}

export const course = (lessons) => [
  heading(
    'See a cache behave',
    'A cache keeps answers of a slow source, such as a database, in memory. That is simple until two ' +
      'things happen at once. Each scenario runs on a real cache and draws what happened. ' +
      'If caches are new to you, begin with the first two.',
  ),
  h('ol', { class: 'lab-course' }, lessons.map(lesson)),
];

function lesson({ name, about, text, real_time }, at) {
  return h(
    'li',
    null,
    h('small', null, at + 1, real_time && ' · in real time'),
    h('a', { href: linkTo(text) }, name),
    h('p', { class: 'quiet' }, prose(about.split(/(?<=[.?]) /)[0])),
  );
}

export const signIn = (wasRefused, foreign) => [
  heading('This sandbox needs its token', 'It is the value of `--token` or `HYDRACACHE_SANDBOX_TOKEN`.'),
  h(
    'form',
    { class: 'area actions' },
    h('input', {
      id: 'token',
      class: 'filter',
      type: 'password',
      autocomplete: 'off',
      'aria-label': 'Token',
    }),
    h('button', { class: 'solid' }, 'Sign in'),
  ),
  wasRefused && notice(foreign ? `A token cannot contain ${foreign}. Paste it without quotes.` : 'That is not the token of this sandbox.'),
];

export const running = (known) => [
  known && heading(known.name, known.about),
  h('p', { class: 'loading quiet', role: 'status' }, 'Running… ', known?.real_time && REAL_TIME),
];

const nextLink = (next) => next && h('a', { class: 'saved', href: linkTo(next.text) }, `Next: ${next.name}`);

/** A lesson that cannot run here, as without Redis, can still be read. */
export const notRun = (known, next) => known && [heading(known.name, known.about), h('p', { class: 'area' }, nextLink(next))];

export const draft = () =>
  h('p', { class: 'info' }, 'Your edits are kept, but have not run yet.', button('Discard them', 'discard'));

export function result({ report, parts, at, next }) {
  const key = ([look, text]) => h('span', { 'data-look': look }, h('i'), text);
  return [
    heading(report.name, report.about),
    report.problems.map(problem),
    h(
      'div',
      { class: 'lab-story' },
      area(
        story(report, parts.flat(), at),
        h('p', { class: 'legend lab-legend quiet' }, LEGEND.map(key)),
        picture(report, parts, at),
      ),
    ),
    checks(report, next),
  ];
}

function story(report, events, at) {
  const [event, hidden] = [events[at], hiddenEvents(report)];
  const rest = hidden > 0 && ` (${hidden} later events are not drawn)`;
  const sentence = event
    ? [event.count > 1 && `${event.count} times: `, prose(event.why)]
    : 'Events run from left to right; widths are not durations. Press Forward, or click a mark.';
  return {
    question: [event ? `Event ${at + 1} of ${events.length}, at ${event.time}` : 'What happened?', rest],
    answer: h('span', { id: 'why', 'aria-live': 'polite' }, sentence),
    aside: h(
      'div',
      { class: 'actions' },
      button('Show all', 'choose -1'),
      button('Back', 'back', { title: 'Left arrow' }),
      button('Forward', 'forward', { class: 'solid', title: 'Right arrow' }),
    ),
  };
}

function checks({ passed, assertions, timeline_assertions, counters, latency }, next) {
  const check = (each) =>
    h('p', { class: each.passed ? 'check' : 'check bad' }, !each.passed && 'Not met: ', prose(each.name));
  const numbers = `Reads: ${latency.count}. Loads from the source: ${counters['loader-calls']}.`;
  return area(
    {
      question: 'Did it go as the scenario expects?',
      answer: `${passed ? 'Yes' : 'No'}. ${numbers}`,
      aside: nextLink(next),
    },
    [...assertions, ...timeline_assertions].map(check),
  );
}
