//! The banners above a view: what is wrong between the page and its application, and what is hidden.

import { Failed, Refused } from './api.js';
import { button, code } from './components.js';
import { h } from './dom.js';
import { time } from './format.js';

const TOKEN = () => button('Enter the token…', 'token');

function banner(title, text, { level = 'b', action } = {}) {
  return h(
    'p',
    { class: 'silence', role: 'alert' },
    h('span', { class: 'severity error', 'aria-hidden': 'true' }),
    h('span', null, h(level, null, title), ' ', text),
    action,
  );
}

/** Numbers stay on the page when the application fails. `answeredAt` says how old they are. */
export function failure(error, answeredAt) {
  const text = [answeredAt && `These numbers are from ${time(answeredAt)}. `, 'The page keeps trying.'];
  const level = answeredAt ? 'b' : 'h1';
  if (error instanceof Refused)
    return banner(`The application refuses to answer: ${error.message}.`, ['Sign in again. ', text], { level, action: TOKEN() });
  if (error instanceof Failed) return banner(`The application answers with an error: ${error.message}.`, text, { level });
  return banner('The application does not answer.', text, { level });
}

export const unreadable = (error) =>
  banner(`The page cannot show this answer: ${error.message}.`, 'It keeps trying. After an upgrade, reload it.', { level: 'h1' });

export const overdue = ({ isDry }) =>
  isDry
    ? banner('The application does not answer the dry run.', 'Nothing was changed.')
    : banner('The application does not answer the change.', 'It may still be applied.');

const HOW_TO_SEE = {
  needs_token: () => 'They need the token.',
  forbidden: () => 'The application does not allow you to see them.',
  from_all: () => ['On a private port or behind your own login, call ', code('.show_keys()'), ' on the actuator.'],
};

export const hiddenKeys = ({ hidden }) =>
  h(
    'p',
    { class: 'info' },
    h('span', null, 'Keys, tags and the texts of errors are hidden, because they may be secret. ', HOW_TO_SEE[hidden]?.()),
    hidden !== 'from_all' && TOKEN(),
  );
