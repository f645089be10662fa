//! What can be changed from the page. A dry run says what would happen before anything does.

import { Failed, forgetToken, hasToken, PATIENCE_MS, post, read, Refused, useToken } from './api.js';
import { button, say } from './components.js';
import { h } from './dom.js';
import { plural } from './format.js';
import { printed } from './keys.js';

/** What a click can ask for. `route` is what is posted; its dry run tells how many entries are meant. */
const ASKS = {
  bypass: {
    route: ({ name }) => [`functions/${name}/bypass`, { for_s: 600 }],
    title: 'Bypass the cache for',
    text: () => 'Every call runs the function itself. Caching resumes after 10 minutes, or when you end the bypass.',
    run: () => 'Bypass for 10 minutes',
    done: () => 'The cache is bypassed for 10 minutes.',
  },
  resume: {
    route: ({ name }) => [`functions/${name}/bypass`, { on: false }],
    title: 'Stop bypassing the cache for',
    text: () => 'Calls are answered from memory again.',
    run: () => 'Use the cache',
    done: () => 'The cache is used again.',
  },
  refresh: {
    route: ({ name }) => [`functions/${name}/refresh`, {}],
    title: 'Refresh',
    text: (entries, { background }) =>
      background
        ? `The next call of each of ${entries} loads it again in the background, and gets the current value.`
        : `This expires ${entries}. The next call of each waits until it is loaded again.`,
    run: (entries) => `Refresh ${entries}`,
    done: (entries) => `Expired ${entries}.`,
  },
  invalidate: {
    route: ({ cache, target }) => [`caches/${cache}/invalidate`, { namespace: target }],
    title: 'Invalidate',
    text: (entries) => `This removes ${entries}, on every node. The next call for each loads it again.`,
    run: (entries) => `Invalidate ${entries}`,
    done: (entries) => `Invalidated ${entries}.`,
    danger: true,
  },
  clear: {
    route: ({ name }) => [`memoized/${name}/clear`, {}],
    title: 'Clear',
    text: (entries) => `This drops ${entries}, in this process only. The next call for each runs the function again.`,
    run: (entries) => `Clear ${entries}`,
    done: (entries) => `Cleared ${entries}.`,
    danger: true,
  },
  key: {
    route: ({ cache, target }) => [`caches/${cache}/invalidate`, { key: target }],
    title: 'Invalidate',
    text: () => 'It is removed on every node, and the next call loads it again.',
    run: () => 'Invalidate this key',
    done: () => 'Invalidated the key.',
    danger: true,
  },
  tag: {
    route: ({ cache, target }) => [`caches/${cache}/invalidate`, { tag: target }],
    title: 'Invalidate the tag',
    text: (entries) => `This removes ${entries} of this cache, and whatever depends on the tag in other caches and on other nodes.`,
    run: () => 'Invalidate this tag',
    done: () => 'Invalidated the tag.',
    danger: true,
  },
};

const dialog = document.getElementById('dialog');
let proposed = null;

const overdue = new Set();
/** The requests that have had no answer for too long. The event `overdue` says that they have changed. */
export const overdueWrites = () => [...overdue];

async function send({ path, parameters }, isDry) {
  const request = { isDry };
  const changed = () => document.dispatchEvent(new Event('overdue'));
  const timer = setTimeout(() => overdue.add(request) && changed(), PATIENCE_MS);
  try {
    const answer = await post(path, isDry ? { ...parameters, dry_run: true } : parameters);
    if (answer.error) throw new Failed(answer.detail);
    return { ...answer, entries: plural(answer.entries, 'entry', 'entries') };
  } finally {
    clearTimeout(timer);
    if (overdue.delete(request)) changed();
  }
}

/** `argument` is kind, cache and target, as in `invalidate main airports.search`. */
function writeOf(argument) {
  const [, kind, cache, target] = argument.match(/^(\S+) (\S+) (.*)$/s);
  const [path, parameters] = ASKS[kind].route({ cache, target, name: encodeURIComponent(target) });
  return { ...ASKS[kind], argument, target, path, parameters };
}

export async function ask(argument) {
  const write = writeOf(argument);
  const view = location.hash;
  try {
    const answer = await send(write, true);
    if (location.hash === view) propose(write, answer);
  } catch (error) {
    if (location.hash !== view) return;
    if (error instanceof Refused) askToken(argument, refusal(error));
    else tell('Nothing was changed', error instanceof Failed ? `The dry run failed: ${error.message}.` : 'The application does not answer.');
  }
}

function propose(write, answer) {
  const { title, text, run, danger, target } = write;
  proposed = write;
  const go = button(run(answer.entries), 'confirm', { class: danger ? 'danger solid' : 'solid' });
  open(
    `${title} ${printed(target)}?`,
    h('p', null, text(answer.entries, answer)),
    h('p', { class: 'buttons' }, button('Cancel', 'cancel'), go),
  );
}

export async function confirm() {
  const write = proposed; // The next dialog may open before the answer arrives.
  dialog.close();
  try {
    say(write.done((await send(write, false)).entries));
  } catch (error) {
    if (error instanceof Refused) askToken(write.argument, `Nothing was changed. ${refusal(error)}`);
    else if (error instanceof Failed) tell('That failed', `The application answered: ${error.message}.`);
    else tell('The application does not answer', 'The change may have been applied or not. Look at Activity once it answers again.');
  }
}

/** `argument` is a cache, and a tag or a template to begin with. */
export function askTag(argument) {
  const [, cache, tag] = argument.match(/^(\S+) (.*)$/s);
  const field = { name: 'tag', 'aria-label': 'Tag', value: tag, required: true, autocomplete: 'off', spellcheck: 'false' };
  open('Which tag?', form(`tag ${cache}`, 'Replace each placeholder with its value, as in user:7.', field));
}

export const answerTag = (tag, cache) => ask(`tag ${cache} ${tag.trim()}`);

/** Says why, and forgets a refused token: a middleware may refuse each read that has it. */
function refusal({ isKnown, message }) {
  if (isKnown) return `The application does not allow this: ${message}. Another token may.`;
  const text = hasToken() ? 'That token was refused.' : 'The application requires a token before anything is changed.';
  forgetToken();
  return text;
}

/** `argument` is that of the write to go on with, if there is one. */
export function askToken(argument = '', text = 'The token is kept until you close or reload this page.') {
  const field = { name: 'token', type: 'password', 'aria-label': 'Token', autocomplete: 'current-password' };
  const username = h('input', { autocomplete: 'username', value: 'hydracache', hidden: true }); // For password managers.
  open('Who are you?', form(`token ${argument}`, text, field, username));
}

export async function answerToken(typed, argument) {
  const token = typed.trim();
  const [foreign] = token.match(/[^ -~]/u) ?? [];
  if (foreign) return askToken(argument, `A token cannot contain ${foreign}. Paste it without quotes.`);
  try {
    await useToken(token, argument ? writeOf(argument).path : undefined);
    if (argument) return await ask(argument);
    const { hidden } = await read('application');
    if (hidden) throw new Refused('you may not see keys', hidden !== 'needs_token');
    return cancel();
  } catch (error) {
    return askToken(argument, error instanceof Refused ? refusal(error) : 'The application does not answer. Try again.');
  }
}

const form = (submit, text, field, ...more) =>
  h(
    'form',
    { 'data-submit': submit },
    h('p', null, text),
    more,
    h('div', { class: 'field' }, h('input', field)),
    h('p', { class: 'buttons' }, button('Cancel', 'cancel'), h('button', { class: 'solid' }, 'Continue')),
  );

/** A failure stays until it was read, which a message at the bottom does not. */
const tell = (title, text) => open(title, h('p', null, text), h('p', { class: 'buttons' }, button('Close', 'cancel')));

function open(title, ...content) {
  // New elements, so that a field does not keep what was typed into another form.
  dialog.replaceChildren(h('h2', { id: 'dialog-title' }, title), ...content);
  if (!dialog.open) dialog.showModal();
  dialog.querySelector('input:not([hidden]), button').focus();
}

export const cancel = () => dialog.close();
