//! What surrounds every view: the bar on top, and the routes below.

import { Failed, ROUTES } from './api.js';
import { button } from './components.js';
import { h } from './dom.js';
import { spell } from './format.js';

export function header({ name, root }, { paused, failing }) {
  const views = [
    ['', 'Overview'],
    ['activity', 'Activity'],
    ['memory', 'Memory'],
    ['explain', 'Explain'],
  ];
  if (root.cluster || root.tier) views.push(['cluster', root.cluster ? 'Cluster' : root.tier_name]);
  const current = name === 'functions' ? '' : name;
  return h(
    'div',
    { class: 'inner' },
    h(
      'a',
      { class: 'brand', href: '#/', 'aria-label': `HydraCache of ${root.application}` },
      h('span', { class: 'logo', 'aria-hidden': 'true' }),
      h('b', null, root.application),
      root.node && h('span', { class: 'quiet' }, root.node),
    ),
    h(
      'nav',
      { 'aria-label': 'Views' },
      views.map(([view, text]) =>
        h('a', { href: `#/${view}`, 'aria-current': view === current ? 'page' : null }, text),
      ),
    ),
    h(
      'div',
      { class: 'tools' },
      button(
        [
          h('span', { class: `pulse${paused ? ' off' : failing ? ' bad' : ''}`, 'aria-hidden': 'true' }),
          paused ? 'Paused' : failing instanceof Failed ? 'Error' : failing ? 'No answer' : 'Live',
        ],
        'pause',
        { title: paused ? 'Resume (Space)' : 'Pause (Space)' },
      ),
      button(h('span', { class: 'theme', 'aria-hidden': 'true' }), 'theme', {
        title: 'Light or dark',
        'aria-label': 'Switch between light and dark',
      }),
    ),
  );
}

/** Whoever wants the numbers in a terminal finds the routes of this view here. */
export const footer = ({ view, argument, root }, { failing }) =>
  h(
    'footer',
    { class: 'foot' },
    h('span', null, [root.application, root.version].filter(Boolean).join(' '), !failing && `, up ${spell(root.now - root.started)}`),
    view.reads({ argument, root }).length > 0 && h(
      'span',
      null,
      'This view as JSON: ',
      view
        .reads({ argument, root })
        .map((path, at) => [at > 0 && ', ', h('a', { href: ROUTES + path }, `/${decodeURIComponent(path)}`)]),
    ),
  );
