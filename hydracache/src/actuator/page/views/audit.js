//! The top of the overview while an audit runs: were the answers right, and if not, which write is to blame.

import { area, code, keyLink, prose, shortName } from '../components.js';
import { h } from '../dom.js';
import { count, period, spell } from '../format.js';

export function audit({ dry_run: isDry, checked, outdated, functions }, { totals, window_s: window }) {
  const were = isDry ? 'would have been' : 'were';
  const verdict = `${count(outdated)} of ${count(checked)} checked answers ${were} outdated.`;
  const saving = ` The cache would have saved ${spell(totals.saved_ms)} of waiting ${period(window)}.`;
  const question = isDry ? 'Dry run: is the cache safe, and worth it?' : 'Are the answers right?';
  return area(
    { question, answer: [verdict, isDry && saving], level: isDry ? 1 : 2 },
    functions.filter((fn) => fn.latest).map(finding),
    functions.filter((fn) => fn.not_repeatable > 0).map(notRepeatable),
  );
}

const finding = ({ name, checked, outdated, max_age_s: age, latest }) =>
  note(
    'error',
    [
      code(shortName(name)),
      ` had ${count(outdated)} of ${count(checked)} answers outdated, up to ${spell(age * 1000)} old.`,
      ' The latest is ',
      keyLink(latest.key),
      latest.parts.length > 0 && [', where ', code(latest.parts[0]), ' differs'],
    ],
    `Likely cause: ${latest.likely_write}.`,
    `Cure: ${latest.cure}.`,
  );

const notRepeatable = ({ name }) =>
  note(
    'hint',
    [code(shortName(name)), ' is not repeatable: two runs in a row differ'],
    'Say what to compare, as in `audit_by = |user| user.version`.',
  );

const note = (severity, text, ...advice) =>
  h(
    'p',
    { class: 'note' },
    h('span', { class: `severity ${severity}`, 'aria-hidden': 'true' }),
    h('span', null, text, '.', advice.map((line) => [h('br'), h('span', { class: 'quiet' }, prose(line))])),
  );
