//! What can be changed from the page. A dry run says what would happen before anything does.

import { hasToken, post, Refused, useToken } from './api.js';
import { button, say } from './components.js';
import { h, render } from './dom.js';
import { plural } from './format.js';

/** What a click can ask for. `route` is what is posted; its dry run tells how many entries are meant. */
const ASKS = {
  bypass: {
    route: ({ name }) => [`functions/${name}/bypass`, { for_s: 600 }],
    title: 'Bypass the cache for',
    text: () => 'Every call runs the function itself. Caching resumes after 10 minutes, or when you end the bypass.',
    run: () => 'Bypass for 10 minutes',
  },
  resume: {
    route: ({ name }) => [`functions/${name}/bypass`, { on: false }],
    title: 'Stop bypassing the cache for',
    text: () => 'Calls are answered from memory again.',
    run: () => 'Use the cache',
  },
  refresh: {
    route: ({ name }) => [`functions/${name}/refresh`, {}],
    title: 'Refresh',
    text: (entries, { background }) =>
      background
        ? `The next call of each of ${entries} loads it again in the background, and gets the current value.`
        : `This expires ${entries}. The next call of each waits until it is loaded again.`,
    run: (entries) => `Refresh ${entries}`,
  },
  invalidate: {
    route: ({ cache, target }) => [`caches/${cache}/invalidate`, { namespace: target }],
    title: 'Invalidate',
    text: (entries) => `This removes ${entries}, on every node. The next call for each loads it again.`,
    run: (entries) => `Invalidate ${entries}`,
    danger: true,
  },
  clear: {
    route: ({ name }) => [`memoized/${name}/clear`, {}],
    title: 'Clear',
    text: (entries) => `This drops ${entries}, in this process only. The next call for each runs the function again.`,
    run: (entries) => `Clear ${entries}`,
    danger: true,
  },
  key: {
    route: ({ cache, target }) => [`caches/${cache}/invalidate`, { key: target }],
    title: 'Invalidate',
    text: () => 'It is removed on every node, and the next call loads it again.',
    run: () => 'Invalidate this key',
    danger: true,
  },
};

const dialog = document.getElementById('dialog');
let confirmed = null;

/** `argument` is kind, cache and target, as in `invalidate main airports.search`. */
export async function ask(argument) {
  const [, kind, cache, target] = argument.match(/^(\S+) (\S+) (.*)$/s);
  const [path, parameters] = ASKS[kind].route({ cache, target, name: encodeURIComponent(target) });
  try {
    const answer = await post(path, { ...parameters, dry_run: true });
    if (answer.error) return say(answer.detail);
    const { entries } = answer;
    propose(ASKS[kind], target, plural(entries, 'entry', 'entries'), answer);
    confirmed = {
      path,
      parameters,
      done: `Done: ${ASKS[kind].run(plural(entries, 'entry', 'entries')).toLowerCase()}`,
    };
  } catch (error) {
    if (error instanceof Refused) askToken(argument);
    else say('The application does not answer. Nothing was changed.');
  }
}

function propose({ title, text, run, danger }, target, entries, answer) {
  const go = button(run(entries), 'confirm', { class: danger ? 'danger solid' : 'solid' });
  open(
    `${title} ${target}?`,
    h('p', null, text(entries, answer)),
    h('p', { class: 'buttons' }, button('Cancel', 'cancel'), go),
  );
}

function askToken(argument) {
  const field = h('input', {
    name: 'token',
    type: 'password',
    'aria-label': 'Token',
    autocomplete: 'current-password',
  });
  open(
    'Who are you?',
    h(
      'form',
      { 'data-submit': `token ${argument}` },
      h(
        'p',
        null,
        hasToken() ? 'That token was refused.' : 'The application requires a token before anything is changed.',
      ),
      h('input', { autocomplete: 'username', value: 'hydracache', hidden: true }), // For password managers.
      h('div', { class: 'field' }, field),
      h('p', { class: 'buttons' }, button('Cancel', 'cancel'), h('button', { class: 'solid' }, 'Continue')),
    ),
  );
}

/** Goes on with what was asked, now with a token. */
export function answerToken(token, argument) {
  useToken(token);
  return ask(argument);
}

function open(title, ...content) {
  render(dialog, h('h2', { id: 'dialog-title' }, title), content);
  if (!dialog.open) dialog.showModal();
  dialog.querySelector('input:not([hidden]), button').focus();
}

export const cancel = () => dialog.close();

export async function confirm() {
  const { path, parameters, done } = confirmed; // The next dialog may open before the answer arrives.
  dialog.close();
  try {
    const answer = await post(path, parameters);
    say(answer.error ? `That failed: ${answer.detail}` : done);
  } catch {
    say('That failed. Check the application log.');
  }
}
