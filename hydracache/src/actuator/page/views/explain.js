//! One key: is it there, and if not, why. The life of the entry is told in the order in which it happened.
//! Each sentence needs a field of the answer. Without one, the page says that there is no record.

import { area, button, code, empty, facts, functionLink, isRead, place, prose, REASONS, table, TTL_FROM } from '../components.js';
import { h } from '../dom.js';
import { ago, bytes, count, duration, plural, spell, time } from '../format.js';
import { invalidateTag, keyLink, printed } from '../keys.js';
import { note } from './audit.js';

export const explain = {
  title: ({ argument }) => argument || 'Explain a key',
  readsEachCache: true,
  reads({ argument, root }) {
    const route = argument ? `explain?key=${encodeURIComponent(argument)}` : 'diagnostics';
    return argument && root.hidden ? [] : root.caches.map((cache) => `caches/${encodeURIComponent(cache)}/${route}`);
  },
  form: ({ argument }) => search(argument),
  render({ route, root, data, ui }) {
    const answers = explain.reads(route).map((path) => data[path]);
    if (!route.argument) return suggestions(answers, ui, root);
    if (root.hidden) return empty('While keys are hidden, none can be explained.', 'The answer would show whether a guessed key exists.');
    const known = answers.filter(hasRecord);
    if (known.length > 0) return known.map((answer) => story(answer, root));
    const likeliest = answers.find((answer) => answer.function) ?? answers[0];
    return likeliest && story({ ...likeliest, near: [...new Set(answers.flatMap(({ near }) => near))] }, root);
  },
};

const hasRecord = ({ state, reason, entry }) => state !== 'missing' || Boolean(reason ?? entry);

const search = (key) =>
  h(
    'form',
    { class: 'search', role: 'search', 'data-submit': 'explain' },
    h('h1', { class: 'question' }, h('label', { for: 'key' }, 'Why did this key miss?')),
    h(
      'div',
      { class: 'field' },
      h('input', {
        id: 'key',
        name: 'key',
        value: key,
        placeholder: 'user:4711',
        autocomplete: 'off',
        autocapitalize: 'none',
        spellcheck: 'false',
        enterkeyhint: 'search',
      }),
      h('button', { type: 'submit' }, 'Explain'),
    ),
  );

// ---------------------------------------------------------------------------------------------- the answer

function story(answer, root) {
  const { state, now } = answer;
  return h(
    'div',
    { class: 'columns explained' },
    h(
      'div',
      null,
      h(
        'p',
        { class: 'verdict small', role: 'status' },
        h('span', { class: `state ${withheld(answer) ? 'stale' : state}`, 'aria-hidden': 'true' }),
        h('span', null, headline(answer)),
      ),
      answer.audit && audited(answer.audit),
      answer.because && h('p', { class: 'because' }, prose(`It was ${printed(answer.because)}.`)),
      !hasRecord(answer) && h('p', { class: 'because' }, 'The cache remembers only the latest keys that have left it.'),
      h('ol', { class: 'story' }, steps(answer).sort((a, b) => a.at - b.at).map((step) => moment(step, now))),
      answer.near.length > 0 && nearKeys(answer, root),
      answer.tags.length > 0 && tagTable(answer, root),
      answer.inner.length > 0 && innerTable(answer, root),
      answer.depends_on_more && h('p', { class: 'because' }, 'It depends on more keys or tags than are listed.'),
    ),
    h('div', { class: 'side' }, about(answer), root.writes && removal(answer)),
  );
}

const UNUSED = {
  bypass: 'the function is bypassed, so every call loads',
  cache_off: 'the cache is switched off, so every call loads',
  no_lease: 'this process has no lease, so every call loads',
};

/** Why no call gets the entry, however fresh it is. */
function withheld({ unused, hidden_by: write }) {
  if (unused) return UNUSED[unused];
  return write && `the write ${write.function} is running, and hides it until it ends`;
}

function headline(answer) {
  const { state, entry, now } = answer;
  const why = withheld(answer);
  if (state === 'loading') return `Not in memory yet: a load began ${ago(answer.load_started_at, now)}.`;
  if (state === 'missing') return [absence(answer), why && ` Also, ${why}.`];
  const there = entry.is_error ? 'An error is in memory' : 'In memory';
  if (why) return `${there}, but ${why}.`;
  if (state === 'stale') return staleness(answer);
  if (entry.provisional_until)
    return `${there} for at most ${spell(entry.provisional_until - now)} more: its source may still lack the latest write.`;
  return entry.fresh_until ? `${there}, and fresh for another ${spell(entry.fresh_until - now)}.` : `${there}, without a TTL.`;
}

function staleness({ entry, now, last_failure: failure, load_started_at: loading, refreshes_in_background: isBackground }) {
  if (!entry.fresh_until || entry.fresh_until > now) return 'In memory, but not used until its lease is renewed.';
  const expired = `In memory, but it expired ${ago(entry.fresh_until, now)}.`;
  if (loading) return `${expired} It is being loaded again.`;
  if (failure?.at > entry.stored_at) return `${expired} The last reload failed.`;
  return `${expired} The next call loads it again${isBackground && entry.usable_until > now ? ', and may get this value meanwhile' : ''}.`;
}

const ABSENT = {
  expired: 'it has expired',
  evicted: 'it was evicted to make room',
  invalidated: 'it was invalidated',
  overtaken: 'it was invalidated while it was loading',
  not_stored: 'its last result was not stored',
  error: 'its last load failed',
};

function absence({ reason, removed_by: cause, now }) {
  if (!reason) return 'Not in memory, and there is no record of it.';
  if (reason === 'invalidated' && cause) return ['Not in memory: ', invalidated(cause), ` ${ago(cause.at, now)}.`];
  return ABSENT[reason] ? `Not in memory: ${ABSENT[reason]}.` : 'Not in memory.';
}

function invalidated({ scope, target }) {
  if (scope === 'cache') return 'the cache was flushed';
  return target == null ? 'a variant of its key was invalidated' : [`the ${scope} `, code(printed(target)), ' was invalidated'];
}

function audited({ checked, outdated, finding }) {
  const numbers = `${count(outdated)} of ${count(checked)} checked answers of its function were stale`;
  if (!finding) return note('error', `The audit has found that ${numbers}`);
  const part = finding.parts.length > 0 && [', where ', code(finding.parts[0]), ' differed'];
  return note('error', ['The audit has found a stale answer for this key', part], `Likely cause: ${finding.likely_write}.`, `Fix: ${finding.cure}.`);
}

const author = (by) => [by.by ?? by.function, place(by) && [' · ', place(by)], by.node && ` · ${by.node}`];

/** What is known about the key, as moments: past ones, and when a stored value will expire. */
function steps(answer) {
  const { entry, last_miss: miss, last_failure: failure, hidden_by: write } = answer;
  return [
    // A load begins with its miss, which is recorded a moment later.
    miss && { at: entry && Math.abs(miss.at - entry.stored_at) < 5 ? entry.stored_at : miss.at, kind: 'miss', text: 'Last recorded miss', note: REASONS[miss.reason]?.[1] },
    failure && { at: failure.at, kind: 'miss', text: 'A load failed', note: failure.error },
    write?.since && { at: write.since, kind: 'miss', text: 'A write that may change it began', note: author(write) },
    ...(entry ? life(answer) : []),
  ].filter(Boolean);
}

function life({ entry, now, removed_by: removal, expired_by: expiry }) {
  const { stored_at: stored, fresh_until: end, usable_until: usable, removed_at: removed, ended } = entry;
  const hits = entry.hits > 0 ? `at least ${plural(entry.hits, 'hit')}` : 'no hit is counted';
  const hasExpired = end && end <= (removed ?? now) && (removed || ended !== 'invalidated');
  return [
    { at: stored, kind: 'stored', text: SOURCES[entry.source], note: [entry.weight_bytes > 0 && `${bytes(entry.weight_bytes)}, `, hits] },
    expiry && { at: expiry.at, kind: 'expired', text: 'Expired by a call', note: author(expiry) },
    !expiry && hasExpired && { at: end, kind: 'expired', text: 'Expired', note: `${spell(end - stored)} after it was stored` },
    !ended && end > now && { at: end, kind: 'future', text: 'Expires', note: `${spell(end - stored)} after it was stored` },
    !ended && usable > Math.max(end, now) && { at: usable, kind: 'future', text: 'Last moment it may be served stale' },
    removal && { at: removal.at, kind: 'invalidated', text: ['Removed: ', invalidated(removal)], note: author(removal) },
    !removal && removed && { at: removed, kind: 'invalidated', text: 'Left the memory', note: LEFT[ended] },
  ];
}

const SOURCES = {
  load: 'Loaded and stored',
  any_process: 'Loaded, here or by another process',
  refresh: 'Refreshed in the background',
  put: 'Stored by a put',
};
const LEFT = { evicted: 'It was evicted to make room.', invalidated: 'There is no record of who invalidated it.' };

const moment = ({ at, kind, text, note: more }, now) =>
  h(
    'li',
    { class: kind },
    h('span', { class: 'when' }, at > now ? `in ${duration(at - now)}` : ago(at, now), h('small', null, time(at))),
    h('span', { class: 'dot', 'aria-hidden': 'true' }),
    h('span', null, text, more && h('small', null, more)),
  );

function nearKeys({ near }, root) {
  const columns = [{ label: 'Key', kind: 'first', cell: (key) => keyLink(key, root) }];
  return area(
    { question: 'Did you mean one of these?' },
    table({ label: 'Similar keys', columns, rows: near, keyOf: (key) => key, kind: 'plain' }),
  );
}

const elsewhere = (part, home) => part.cache !== home && h('span', { class: 'badge' }, `in ${part.cache}`);

function tagTable({ tags, cache, now }, { writes }) {
  const invalidation = ({ invalidated_at: at, by }) =>
    at ? [ago(at, now), h('small', { class: 'cause' }, author(by))] : h('span', { class: 'quiet' }, 'No record');
  const columns = [
    { label: 'Tag', cell: (tag) => [code(printed(tag.tag)), tag.inherited && h('span', { class: 'badge' }, 'inherited'), elsewhere(tag, cache)] },
    { label: 'Last invalidated', cell: invalidation },
    writes && { label: 'Action', kind: 'number', cell: (tag) => invalidateTag(tag.tag, tag.cache) },
  ].filter(Boolean);
  return area(
    { question: 'Which tags invalidate it?' },
    table({ label: 'Tags', columns, rows: tags, keyOf: (tag) => `${tag.cache} ${tag.tag}`, kind: 'plain wraps' }),
  );
}

function innerTable({ inner, cache, now }, root) {
  const columns = [
    { label: 'Key', cell: (part) => [keyLink(part.key, root), elsewhere(part, cache)] },
    { label: 'Its current entry', kind: 'number', cell: ({ stored_at: at }) => (at ? `stored ${ago(at, now)}` : h('span', { class: 'quiet' }, 'No record')) },
  ];
  return area(
    { question: 'Which entries was it computed from?' },
    table({ label: 'Inner entries', columns, rows: inner, keyOf: (part) => `${part.cache} ${part.key}`, kind: 'plain wraps' }),
  );
}

function about(answer) {
  const { function: name, cache, ttl_ms: ttl, ttl_from: from } = answer;
  const isKnown = hasRecord(answer);
  const without = isKnown ? 'None that this page lists' : 'Not known';
  return area(
    { question: 'Where does it belong?' },
    facts(
      [
        ['Function', name ? functionLink(name) : without, name && !isKnown && 'Its keys have this form'],
        ['Cache', (isKnown || Boolean(name)) && cache],
        ['TTL', ttl > 0 && spell(ttl), TTL_FROM[from]],
      ],
      'rows',
    ),
  );
}

const removal = ({ key, cache, entry }) =>
  entry &&
  !entry.ended &&
  area(
    { question: 'What can I do?' },
    h('div', { class: 'actions' }, button('Invalidate this key…', `ask key ${encodeURIComponent(cache)} ${key}`, { class: 'danger' })),
  );

// ---------------------------------------------------------------------------------------- before a key is asked

function suggestions(caches, ui, root) {
  if (!isRead('.misses') || !ui.misses) ui.misses = caches.flatMap((cache) => cache.recent_misses);
  if (!ui.misses.length)
    return empty('No miss is recorded.', 'Type a key as the attribute spells it: for key = "user:{id}" that is user:4711.');
  const columns = [
    { label: 'Key', kind: 'first', cell: (miss) => keyLink(miss.key, root) },
    { label: 'Function', kind: 'wide', cell: (miss) => miss.function && functionLink(miss.function) },
    { label: 'Reason', cell: (miss) => REASONS[miss.reason][0] },
    { label: 'When', kind: 'number wide', cell: (miss) => ago(miss.at, root.now) },
  ];
  return area(
    { question: 'Which keys missed a moment ago?' },
    // A key can miss several times, so the position tells the rows apart.
    table({ label: 'Recent misses', columns, rows: ui.misses, keyOf: () => null, kind: 'plain misses' }),
  );
}
