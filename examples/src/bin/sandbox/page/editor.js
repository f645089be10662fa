//! The text field: its line numbers, the edits that were not run yet, and the place of a mistake.

const field = document.getElementById('text');
const numbers = document.getElementById('lines');

export const isEditor = (element) => element === field;
export const text = () => field.value;
export const leave = () => field.blur();

/** Each address has its own draft, which lasts until the tab is closed. */
const draftKey = () => `sandbox-draft ${location.hash}`;
export const forgetDraft = () => sessionStorage.removeItem(draftKey());

/** Shows the scenario of the address, or the edits to it. Returns whether there are such edits. */
export function show(scenario) {
  const shown = sessionStorage.getItem(draftKey()) ?? scenario;
  if (field.value !== shown) field.value = shown;
  count();
  return shown !== scenario;
}

function count() {
  numbers.textContent = field.value.split('\n').map((_, at) => at + 1).join('\n');
  numbers.scrollTop = field.scrollTop;
}

/** Puts the caret after the word that `message` quotes, or else at the end of the line. A selection would be typed over. */
export function goTo(line, message) {
  const lines = field.value.split('\n');
  const start = lines.slice(0, line - 1).reduce((length, each) => length + each.length + 1, 0);
  const content = lines[line - 1] ?? '';
  const [, quoted] = message.match(/`(\w[^`]*)`/) ?? [];
  const words = [...content.matchAll(/[^\s{}[\],:"']+/g)];
  const word = words.find(([each]) => each === quoted);
  const caret = start + (word ? word.index + quoted.length : content.length);
  field.focus({ preventScroll: true });
  field.setSelectionRange(caret, caret);
  field.scrollTop = (line - 3) * parseFloat(getComputedStyle(field).lineHeight);
}

field.addEventListener('input', () => {
  sessionStorage.setItem(draftKey(), field.value);
  count();
});
field.addEventListener('scroll', () => {
  numbers.scrollTop = field.scrollTop;
});
