//! Keys and tags, wherever a view shows one.

import { button } from './components.js';
import { h } from './dom.js';

export const explainPath = (key) => `#/explain/${encodeURIComponent(key)}`;

/** Explain also finds a key by this text. */
export const printed = (key) => key.replaceAll('%3A', ':').replaceAll('%25', '%');

/** While keys are hidden, `key` is only a template, of which nothing can be explained. */
export const keyLink = (key, { hidden }) =>
  h(hidden ? 'span' : 'a', { class: 'text-key', href: !hidden && explainPath(key), title: key }, printed(key));

export const invalidateTag = (tag, cache) =>
  button('Invalidate…', `ask tag ${encodeURIComponent(cache)} ${tag}`, {
    class: 'danger',
    'aria-label': `Invalidate the tag ${tag}`,
  });
