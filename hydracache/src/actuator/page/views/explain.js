//! One key: is it there, and if not, why. The life of the entry is told in the order in which it happened.

import { area, button, code, empty, facts, functionLink, keyLink, place, prose, REASONS, table } from '../components.js';
import { h } from '../dom.js';
import { ago, bytes, duration, plural, spell, time } from '../format.js';

export const explain = {
  title: ({ argument }) => argument || 'Explain a key',
  readsEachCache: true,
  reads: ({ argument, root }) =>
    root.caches.map((cache) =>
      argument ? `caches/${encodeURIComponent(cache)}/explain?key=${encodeURIComponent(argument)}` : `caches/${encodeURIComponent(cache)}/diagnostics`,
    ),
  render(context) {
    const answers = explain.reads({ ...context.route, root: context.root }).map((path) => context.data[path]);
    return [
      search(context.route.argument),
      context.route.argument ? story(best(answers), context.root) : suggestions(answers),
    ];
  },
};

/** The cache that knows the key, when there are several. */
const best = (answers) =>
  answers.find((answer) => answer.entry) ?? answers.find((answer) => answer.function) ?? answers[0];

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
  const { state, entry, tags } = answer;
  return h(
    'div',
    { class: 'columns' },
    h(
      'div',
      null,
      h(
        'p',
        { class: 'verdict small', role: 'status' },
        h('span', { class: `state ${state}`, 'aria-hidden': 'true' }),
        h('span', null, headline(answer)),
      ),
      answer.because && h('p', { class: 'because' }, prose(`It was ${answer.because}.`)),
      h(
        'ol',
        { class: 'story' },
        steps(answer)
          .sort((a, b) => a.at - b.at)
          .map((step) => moment(step, answer.now)),
      ),
      tags.length > 0 && tagTable(tags, entry, answer.now),
    ),
    h('div', { class: 'side' }, about(answer), root.writes && removal(answer)),
  );
}

function headline({ state, reason, entry, now, tags, last_lookup: last }) {
  if (state === 'fresh' && entry.provisional_until)
    return `In memory for at most ${spell(entry.provisional_until - now)} more: its source may still lack the latest write.`;
  if (state === 'fresh' && !entry.fresh_until) return 'In memory, without a time limit.';
  if (state === 'fresh') return `In memory, and fresh for another ${spell(entry.fresh_until - now)}.`;
  if (state === 'stale') return `In memory, but expired for ${spell(now - entry.fresh_until)}: reloading fails.`;
  if (state === 'loading') return 'Not in memory yet: it is loading.';
  if (!entry)
    return reason ? `Not in memory. ${REASONS[reason][1]}` : 'Not in memory, and not requested since startup.';
  const culprit = tags.find((tag) => tag.invalidated_at === entry.removed_at);
  const cause = culprit
    ? ['the tag ', code(culprit.tag), ' was invalidated']
    : [`it was ${REASONS[reason][0].toLowerCase()}`];
  return ['Not in memory: ', cause, ` ${ago(entry.removed_at, now)}.`];
}

/** What is known about the key, as moments: past ones, and when a stored value will expire. */
function steps({ entry, tags, last_lookup: last, now, ttl_ms: ttl, removed_by: by }) {
  const list = [];
  if (entry) {
    list.push({
      at: entry.stored_at,
      kind: 'stored',
      text: SOURCES[entry.source],
      note: [entry.weight_bytes && `${bytes(entry.weight_bytes)}, `, `then ${plural(entry.hits, 'hit')}`],
    });
    if (!entry.removed_at && entry.fresh_until)
      list.push({
        at: entry.fresh_until,
        kind: entry.fresh_until > now ? 'future' : 'expired',
        text: entry.fresh_until > now ? 'Expires' : 'Its TTL ended',
        note: ttl > 0 && `${spell(ttl)} after it was stored`,
      });
    if (!entry.removed_at && entry.usable_until > entry.fresh_until)
      list.push({
        at: entry.usable_until,
        kind: 'future',
        text: 'Last moment it may be served',
        note: 'stale_on_error',
      });
  }
  for (const tag of tags.filter((each) => each.invalidated_at && (!entry || each.invalidated_at > entry.stored_at))) {
    list.push({
      at: tag.invalidated_at,
      kind: 'invalidated',
      text: ['Removed: tag ', code(tag.tag), ' was invalidated'],
      note: [tag.by.function, ' · ', place(tag.by), tag.by.node && ` · ${tag.by.node}`],
    });
  }
  if (entry?.removed_at && by)
    list.push({
      at: entry.removed_at,
      kind: 'invalidated',
      text: 'Removed by an invalidation',
      note: [by.by ?? by.function, place(by) && [' · ', place(by)]],
    });
  if (last)
    list.push({
      at: last.at,
      kind: last.result,
      text: LOOKUPS[last.result],
      note: last.error ?? (last.reason && REASONS[last.reason][1]),
    });
  return list;
}

const SOURCES = {
  load: 'Loaded and stored',
  refresh: 'Refreshed in the background',
  put: 'Stored by a put',
  tier: 'Taken from the second tier',
  peer: 'Taken from its owner',
};
const LOOKUPS = { hit: 'Last lookup: hit', miss: 'Last lookup: miss', stale: 'Last lookup: got the expired value' };

const moment = ({ at, kind, text, note }, now) =>
  h(
    'li',
    { class: kind },
    h('span', { class: 'when' }, at > now ? `in ${duration(at - now)}` : ago(at, now), h('small', null, time(at))),
    h('span', { class: 'dot', 'aria-hidden': 'true' }),
    h('span', null, text, note && h('small', null, note)),
  );

function tagTable(tags, entry, now) {
  const columns = [
    { label: 'Tag', kind: 'first', cell: (tag) => code(tag.tag) },
    { label: 'Last invalidated', cell: (tag) => (tag.invalidated_at ? ago(tag.invalidated_at, now) : 'Never') },
    {
      label: 'Effect on this key',
      kind: 'wide',
      cell: (tag) =>
        entry && tag.invalidated_at > entry.stored_at
          ? 'Removed it'
          : h('span', { class: 'quiet' }, 'None, it is newer'),
    },
  ];
  return area(
    { question: 'Which tags does it carry?' },
    table({ label: 'Tags', columns, rows: tags, keyOf: (tag) => tag.tag, kind: 'plain' }),
  );
}

const COPIES = {
  stored: 'Holds a valid copy',
  outdated: 'Holds a stale copy, which is not used',
  absent: 'Has no copy',
};

const about = ({ function: name, cache, owner, tier, ttl_ms: ttl }) =>
  area(
    { question: 'Where does it belong?' },
    facts(
      [
        ['Function', name ? functionLink(name) : 'None: stored with the manual API'],
        ['Cache', cache],
        ['TTL', ttl > 0 && spell(ttl)],
        ['Owner', owner?.node, owner?.why],
        ['Second tier', tier && COPIES[tier.state]],
      ],
      'rows',
    ),
  );

const removal = ({ key, cache, entry }) =>
  entry &&
  !entry.removed_at &&
  area(
    { question: 'What can I do?' },
    h('div', { class: 'actions' }, button('Invalidate this key…', `ask key ${encodeURIComponent(cache)} ${key}`, { class: 'danger' })),
  );

// ---------------------------------------------------------------------------------------- before a key is asked

function suggestions(caches) {
  const misses = caches.flatMap((cache) => cache.recent_misses);
  if (!misses.length)
    return empty('No misses yet.', 'Type a key as the attribute spells it: for key = "user:{id}" that is user:4711.');
  const columns = [
    { label: 'Key', kind: 'first', cell: (miss) => keyLink(miss.key) },
    { label: 'Function', kind: 'wide', cell: (miss) => functionLink(miss.function) },
    { label: 'Reason', cell: (miss) => REASONS[miss.reason][0] },
    { label: 'When', kind: 'number wide', cell: (miss) => ago(miss.at, Date.now()) },
  ];
  return area(
    { question: 'Which keys missed a moment ago?' },
    table({ label: 'Recent misses', columns, rows: misses, keyOf: (miss) => miss.key, kind: 'plain' }),
  );
}
