//! The state of the page, and what clicks and keys do. The address says which scenario is shown.

import { say } from '/actuator/hydracache/ui/components.js';
import { render } from '/actuator/hydracache/ui/dom.js';
import * as client from './client.js';
import * as editor from './editor.js';
import { linkTo, textOf } from './link.js';
import { partsOf } from './parts.js';
import { course, draft, notice, notRun, result, running, signIn } from './views.js';

const STARTER = `name: My scenario
setup:
  rows: { price: $10 }    # what the source contains
  load_time: 100ms
  options: { ttl: 1m }    # also: stale_while_revalidate, refresh_ahead, stale_on_error, load_timeout
steps:
  - { action: hang }
  - { action: read, caller: Buyer, key: price, background: true }
  - { action: write, caller: Shop, key: price, value: $12 }
  - { action: invalidate, caller: Shop, key: price }
  - { action: advance, time: 5s }
  - { action: recover }
  - { action: read, caller: Buyer, key: price, expected_value: $12 }
assertions:
  - { metric: loader-calls, op: eq, value: 2 }
`;

const element = (id) => document.getElementById(id);

/** `at` is the chosen event, or -1 for the whole picture. `visit` tells late answers from current ones. */
const state = { lessons: null, lesson: null, next: null, text: null, report: null, parts: [], at: -1, visit: 0 };

async function open() {
  const visit = ++state.visit;
  Object.assign(state, { lesson: null, report: null, at: -1 });
  render(element('mistake'));
  try {
    state.lessons ??= (await client.catalog()).files.filter(({ path }) => /^\d/.test(path));
    element('editor').hidden = true; // It stays so if the link is damaged.
    const text = location.hash === '#new' ? STARTER : textOf(location.hash);
    element('editor').hidden = text === null;
    scrollTo(0, 0);
    if (text === null) render(element('view'), course(state.lessons));
    else await play(text, visit);
  } catch (error) {
    if (visit !== state.visit) return;
    if (error.status === 401) render(element('view'), signIn(client.getToken() !== null, client.foreignCharacter()));
    else if (element('editor').hidden) render(element('view'), notice(error.message));
    else {
      render(element('view'), notRun(state.lesson, state.next));
      showMistake(error);
    }
  }
}

async function play(text, visit) {
  const number = state.lessons.findIndex((lesson) => lesson.text === text);
  Object.assign(state, { text, lesson: state.lessons[number], next: number >= 0 && state.lessons[number + 1] });
  if (editor.show(text)) render(element('mistake'), draft());
  render(element('view'), running(state.lesson));
  const report = await client.run(text);
  if (visit !== state.visit) return;
  Object.assign(state, { report, parts: partsOf(report) });
  choose(-1);
}

function choose(at) {
  if (!state.report) return;
  state.at = Math.max(-1, Math.min(at, state.parts.flat().length - 1));
  render(element('view'), result(state));
  document.querySelector('.lab-mark[aria-current]')?.scrollIntoView({ block: 'nearest', inline: 'center' });
}

function showMistake({ message, line }) {
  render(element('mistake'), notice(message));
  if (line) showLine(line, message);
}

function showLine(line, message = '') {
  editor.goTo(line, message);
  element('editor').scrollIntoView();
}

/** Runs a scenario, unless it has just run. Returns why its test would not pass, if it would not. */
async function problemOf(text) {
  try {
    const { problems } = text === state.text && state.report ? state.report : await client.run(text);
    return problems[0];
  } catch (error) {
    return error.message;
  }
}

function keepInAddress() {
  const link = linkTo(editor.text());
  editor.forgetDraft();
  if (link !== location.hash) history.pushState(null, '', link);
}

const actions = {
  choose: (at) => choose(Number(at)),
  back: () => choose(state.at - 1),
  forward: () => choose(state.at + 1),
  line: (line) => showLine(Number(line)),
  discard() {
    editor.forgetDraft();
    editor.show(state.text);
    render(element('mistake'));
  },
  run() {
    keepInAddress();
    editor.forgetDraft();
    editor.leave(); // So that the arrow keys step through the result.
    open();
  },
  async share() {
    keepInAddress();
    const isCopied = await navigator.clipboard?.writeText(location.href).then(() => true, () => false);
    say(`${isCopied ? 'Copied. The link' : 'The address bar'} holds the whole scenario.`);
  },
  async save() {
    const text = editor.text();
    render(element('mistake'));
    const code = await client.rustTest(text).catch(showMistake);
    if (!code) return;
    const [, name] = code.match(/fn (scenario\w*)\(/);
    const href = URL.createObjectURL(new Blob([code]));
    Object.assign(document.createElement('a'), { href, download: `${name}.rs` }).click();
    URL.revokeObjectURL(href);
    const problem = await problemOf(text);
    if (problem && text === editor.text()) render(element('mistake'), notice(`Saved, but the test will not pass: ${problem}`));
  },
  theme() {
    const { dataset } = document.documentElement;
    const usual = matchMedia('(prefers-color-scheme: dark)').matches ? 'dark' : 'light';
    dataset.theme = (dataset.theme ?? usual) === 'dark' ? 'light' : 'dark';
    localStorage.setItem('hydracache-theme', dataset.theme);
  },
};

addEventListener('click', ({ target }) => {
  const [name, argument] = target.closest('[data-do]')?.dataset.do.split(' ') ?? [];
  actions[name]?.(argument);
});

addEventListener('keydown', (event) => {
  const hasModifier = event.ctrlKey || event.metaKey || event.altKey;
  if (editor.isEditor(event.target) && hasModifier && event.key === 'Enter') actions.run();
  const step = { ArrowLeft: actions.back, ArrowRight: actions.forward }[event.key];
  if (!step || !state.report || hasModifier || editor.isEditor(event.target)) return;
  event.preventDefault();
  step();
});

addEventListener('input', () => render(element('mistake')));

addEventListener('submit', (event) => {
  event.preventDefault();
  client.setToken(element('token').value);
  open();
});

addEventListener('hashchange', open);

const theme = localStorage.getItem('hydracache-theme');
if (theme) document.documentElement.dataset.theme = theme;
open();
