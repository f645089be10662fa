//! One function: why it misses, whether its TTL is right, how long its loads take, who invalidates it, what can be done.

import { bar, flow, split } from '../charts.js';
import { area, button, code, empty, facts, functionLink, gateWaits, link, place, prose, reasonsOf, REASONS, sharingCost, table, TTL_FROM } from '../components.js';
import { h } from '../dom.js';
import { bytes, count, duration, fill, percent, period, plural, rate, spell } from '../format.js';
import { finding } from './audit.js';

export const functionView = {
  title: ({ argument }) => argument,
  reads: ({ argument }) => [`functions/${encodeURIComponent(argument)}`, 'health'],
  render({ data, route, ui, root }) {
    const fn = data[`functions/${encodeURIComponent(route.argument)}`];
    if (fn.error) return empty(`No cached function is called ${route.argument}.`, link('#/', 'All functions'));
    return [
      heading(fn, data.health, ui, root),
      h(
        'div',
        { class: 'columns' },
        h('div', null, misses(fn), isAnnotated(fn) && [ttl(fn), invalidators(fn)], neighbours(fn)),
        h('div', { class: 'side' }, loads(fn), definition(fn), actions(fn, root)),
      ),
    ];
  },
};

function neighbours({ reads, reads_keys: keys, read_by: readers }) {
  const links = (names) => names.map((name) => functionLink(name));
  const rows = [
    ['Reads', [...links(reads), ...keys.map(code)]],
    ['Is read by', links(readers)],
  ].filter(([, all]) => all.length);
  return (
    rows.length > 0 &&
    area(
      { question: 'What is it made of?', answer: 'Invalidating a value also invalidates the values computed from it.' },
      facts(rows.map(([term, all]) => [term, all.map((one, at) => [at > 0 && ', ', one])]), 'rows'),
    )
  );
}

function heading(fn, health, ui, root) {
  const ratio = fn.calls ? fn.hits / fn.calls : null;
  const warnings = health.warnings.filter((each) => each.function === fn.name);
  // The audit names a function without its version.
  const audited = health.audit?.functions.find(({ name, latest }) => latest && name === fn.name.replace(/ \(version \d+\)$/, ''));
  return h(
    'section',
    { class: 'keep' },
    h(
      'div',
      null,
      h('p', { class: 'crumbs' }, link('#/', '← All functions')),
      h('h1', { class: 'title' }, fn.name, fn.bypassed && h('span', { class: 'badge' }, 'bypassed')),
      fn.calls
        ? h(
            'p',
            { class: 'because' },
            h('b', { class: 'saved' }, percent(ratio)),
            ` of ${plural(fn.calls, 'call')} hit`,
            usual(ratio, fn.since_start.hit_ratio),
            '. ',
            !fn.untimed_calls && [h('b', { class: fn.saved_ms < 0 ? 'lost' : 'saved' }, spell(fn.saved_ms)), ' saved and '],
            h('b', { class: 'lost' }, spell(fn.lost_ms)),
            ` lost ${period(fn.window_s)}.`,
          )
        : h('p', { class: 'because' }, `Not called ${period(fn.window_s)}.`),
      sharingCost(fn),
      gateWaits(fn, fn.waiting_at_gate),
      audited && finding(audited, root),
      warnings.map((warning) =>
        h(
          'p',
          { class: 'note' },
          h('span', { class: `severity ${warning.old_values ? 'old' : warning.severity}`, 'aria-hidden': 'true' }),
          h('span', null, prose(`${warning.text}. `), h('span', { class: 'quiet' }, prose(`${warning.cure}.`))),
        ),
      ),
    ),
    flow({
      id: fn.name,
      history: fn.history,
      marks: fn.marks,
      now: fn.now,
      hover: ui.hover,
      value: rate,
      unit: 'calls/s',
      label: `${rate(fn.calls_per_s)} calls a second, of which ${rate(fn.loads_per_s)} reached the source.`,
    }),
  );
}

const usual = (ratio, before) => (Math.abs(ratio - before) > 0.02 ? `, ${percent(before)} since startup` : '');

function misses(fn) {
  const reasons = reasonsOf(fn);
  if (!reasons.length)
    return area({ question: 'Why did it miss?', answer: fn.calls ? 'It did not.' : 'There were no calls.' });
  const [[top, most]] = reasons;
  const columns = [
    { label: 'Reason', cell: ([reason]) => REASONS[reason][0] },
    { label: 'Share of misses', kind: 'bars short', cell: ([, each]) => bar(each / most, 'lost') },
    { label: 'Misses', kind: 'number', cell: ([, each]) => count(each) },
    { label: 'What it means', kind: 'wide', cell: ([reason]) => h('span', { class: 'quiet' }, REASONS[reason][1]) },
  ];
  return area(
    { question: 'Why did it miss?', answer: `${percent(most / fn.misses, 0)} of misses ${REASONS[top][2]}` },
    table({ label: 'Misses by reason', columns, rows: reasons, keyOf: ([reason]) => reason, kind: 'plain' }),
  );
}

function ttl({ reloads, gap_ms: gap, ttl_ms: ttlMs, options, missed, misses: all, calls }) {
  const question = 'Is the TTL right?';
  if (ttlMs === 0) return area({ question, answer: 'It is zero: the function stores nothing.' });
  if (ttlMs == null && options.ttl) return area({ question, answer: ['Each load computes it: ', code(options.ttl)] });
  if (ttlMs == null) return area({ question, answer: 'There is none: entries stay until they are invalidated or evicted.' });
  if (missed.first > calls * 0.9)
    return area({ question, answer: 'No TTL would help: hardly any key is asked for twice.' });
  if (missed.first > all * 0.9)
    return area({ question, answer: 'A longer one would not help: nearly all misses were for new keys.' });
  if (gap > ttlMs)
    return area({ question, answer: `No. Entries expire after ${spell(ttlMs)}, before they are used again.` }, uses(gap));
  if (reloads.not_compared)
    return area({ question, answer: prose(`Reloads are not compared, because ${reloads.not_compared}.`) });
  if (!reloads.sampled) return area({ question, answer: 'Too few reloads to tell.' }, uses(gap));
  const same = reloads.unchanged / reloads.sampled;
  return area(
    { question, answer: missed.invalidated > all / 2 ? tagAnswer(same) : ttlAnswer(same) },
    h(
      'div',
      { class: 'gauge' },
      split({ share: same, label: `${percent(same, 0)} unchanged` }),
      h(
        'p',
        { class: 'legend' },
        h('span', { class: 'key lost' }, `${percent(same, 0)} loaded the same value again`),
        h('span', { class: 'key saved' }, `${percent(1 - same, 0)} brought a new one`),
      ),
    ),
    h('p', { class: 'quiet' }, `From ${count(reloads.sampled)} sampled reloads, with a TTL of ${spell(ttlMs)}.`),
    uses(gap),
  );
}

const uses = (gap) => gap > 0 && h('p', { class: 'quiet' }, `On average, the uses of a key are ${duration(gap)} apart.`);

/** Where invalidations remove most entries, the TTL is not what to change. */
const tagAnswer = (same) =>
  same > 0.5
    ? 'It hardly matters: entries are invalidated long before they expire, and most had not changed.'
    : 'It hardly matters: entries are invalidated long before they expire, and rightly so.';

function ttlAnswer(same) {
  if (same > 0.8) return 'It could be longer: most reloads returned the value that was already there.';
  return same < 0.2
    ? 'Check it: values change faster than they are reloaded, so callers may see stale ones.'
    : 'Yes. Reloads often bring a new value, and entries live long enough to be used.';
}

/** A closure arrives as its text, and an expression in a list is in braces. */
const areComputed = (tags) => !Array.isArray(tags) || tags.some((tag) => /^\{.*\}$/s.test(tag));

function invalidators({ invalidated_by: list, tags, reads, reads_keys: keys }) {
  const question = 'What invalidates it?';
  if (!list.length && areComputed(tags))
    return area({ question, answer: 'Its tags are computed, so a write shows here once it has removed an entry.' });
  if (!list.length && reads.length + keys.length > 0)
    return area({ question, answer: 'Whatever invalidates the values that it reads.' });
  if (!list.length) return area({ question, answer: 'No attribute invalidates it, and no other invalidation is recorded.' });
  const columns = [
    { label: 'Function', cell: (each) => [h('span', { class: 'name' }, each.function), ' ', place(each)] },
    { label: 'Clears', kind: 'wide', cell: (each) => code(each.target) },
    { label: 'Per minute', kind: 'number', cell: (each) => rate(each.per_minute) },
    { label: 'Reloads', kind: 'number wide', cell: (each) => count(each.entries_ended ?? 0) },
  ];
  // The first has caused the most reloads.
  const [most] = list;
  const times = most.per_minute > 0 && most.per_minute < 1 ? 'less than once' : plural(Math.round(most.per_minute), 'time');
  return area(
    { question, answer: most.per_minute > 0 ? `${most.function}, ${times} a minute.` : `${most.function} can. No recent run is recorded.` },
    table({ label: 'Invalidators', columns, rows: list, keyOf: (each) => `${each.function} ${each.file}:${each.line}`, kind: 'plain wraps' }),
  );
}

function loads({ load_ms: load, loads: number, load_failures: failures, lag_ms: lag, primary_loads: primary, keys_per_query: keys }) {
  const question = 'How long does a load take?';
  if (!number) return area({ question, answer: 'Nothing was loaded.' });
  return area(
    { question, answer: `${duration(load.mean)} on average.` },
    facts(
      [
        ['Half within', duration(load.p50)],
        ['95% within', duration(load.p95)],
        ['99% within', duration(load.p99)],
        ['Slowest', duration(load.max)],
        ['Failed', failures ? plural(failures, 'load') : 'None'],
        ...(keys ? [['Keys per query', rate(keys)]] : []),
        ...(lag ? [['Lag of the source', duration(lag)]] : []),
        ...(primary === undefined ? [] : [['From the primary', `${plural(primary, 'load')} of ${number}`]]),
      ],
      'rows',
    ),
  );
}

/** Calls of a cache without an annotated function have no key template. */
const isAnnotated = (fn) => fn.key != null;

/** The server sends a string without its quotes. Numbers and expressions have none. */
function asWritten(value) {
  const isString = /^(\d[\d_. ]*[a-z%][\w. ]*|cache|skip|clone|unlimited)$/i.test(value);
  return isString ? `"${value}"` : value;
}

/** A time in the largest unit that divides it. */
function asDeclared(ms) {
  const units = [[3_600_000, 'h'], [60_000, 'm'], [1000, 's'], [1, 'ms']];
  const [size, unit] = units.find(([size]) => ms >= size && ms % size === 0) ?? [1000, 's'];
  return `${ms / size}${unit}`;
}

function definition(fn) {
  const belongings = facts(
    [
      ['Source', place(fn)],
      ['Cache', fn.cache],
      ['TTL', fn.ttl_from !== 'attribute' && fn.ttl_ms != null && spell(fn.ttl_ms), TTL_FROM[fn.ttl_from]],
      ['Entries', !fn.query && count(fn.entries)],
      ['Memory', !fn.query && bytes(fn.weight_bytes)],
      ['Own size', fn.own_size != null && fill(fn.own_size)],
    ],
    'rows',
  );
  if (fn.query) return area({ question: 'How is it declared?', answer: 'As a query of a DbCache.' }, belongings);
  if (!isAnnotated(fn)) return area({ question: 'How is it declared?', answer: 'Not at all: code calls the cache.' }, belongings);
  const tags = Array.isArray(fn.tags)
    ? fn.tags.length > 0 && `[${fn.tags.map((tag) => `"${tag}"`).join(', ')}]`
    : fn.tags;
  const { ttl: computedTtl, ...others } = fn.options;
  const lines = [
    ['key', `"${fn.key}"`],
    ['tags', tags],
    ['ttl', fn.declared_ttl_ms != null ? `"${asDeclared(fn.declared_ttl_ms)}"` : (computedTtl ?? false)],
    ...Object.entries(others).map(([name, value]) => [name, value === 'true' ? null : asWritten(value)]),
  ];
  const text = lines
    .filter(([, value]) => value !== false)
    .map(([name, value]) => `    ${name}${value == null ? '' : ` = ${value}`},`);
  return area(
    { question: 'How is it declared?' },
    h('pre', { tabindex: '0' }, `#[cached(\n${text.join('\n')}\n)]`),
    belongings,
  );
}

function actions(fn, root) {
  const { name, cache, bypassed } = fn;
  if (!isAnnotated(fn) || !cache) return null;
  if (!root.writes) {
    return area(
      { question: 'What can I do?' },
      h(
        'p',
        { class: 'quiet' },
        'This page is read-only. Give the actuator an authoriser to bypass, refresh and invalidate from here: ',
        code('.writes(BearerToken::new(…))'),
      ),
    );
  }
  return area(
    { question: 'What can I do?' },
    h(
      'div',
      { class: 'actions' },
      button(
        bypassed ? 'Use the cache again…' : 'Bypass the cache…',
        `ask ${bypassed ? 'resume' : 'bypass'} ${encodeURIComponent(cache)} ${name}`,
      ),
      button('Refresh entries…', `ask refresh ${encodeURIComponent(cache)} ${name}`),
      button('Invalidate entries…', `ask invalidate ${encodeURIComponent(cache)} ${name}`, { class: 'danger' }),
      button('Invalidate a tag…', `tag ${encodeURIComponent(cache)} ${areComputed(fn.tags) ? '' : (fn.tags[0] ?? '')}`, { class: 'danger' }),
    ),
    h('p', { class: 'quiet' }, 'Each shows what would happen first, and is logged with your name.'),
  );
}
