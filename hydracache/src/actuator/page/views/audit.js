//! The top of the overview while an audit runs: were the answers right, and if not, what is the cure.

import { area, code, prose, shortName } from '../components.js';
import { h } from '../dom.js';
import { count, period, spell } from '../format.js';
import { keyLink } from '../keys.js';

export function audit({ dry_run: isDry, checked, outdated, inconclusive, functions }, coverage, { totals, window_s: span }, root) {
  const were = isDry ? 'would have been' : 'were';
  const verdict = `${count(outdated)} of ${count(checked)} checked answers ${were} stale.`;
  const open = inconclusive > 0 && ` ${count(inconclusive)} could not be decided.`;
  const effect = totals.saved_ms < 0 ? 'added' : 'saved';
  const amount = totals.saved_ms ? `${spell(Math.abs(totals.saved_ms))} of` : 'no';
  const saving = ` The cache would have ${effect} ${amount} waiting ${period(span)}.`;
  const question = isDry ? 'Dry run: is the cache safe, and worth it?' : 'Are the answers right?';
  const { hidden_differences: hidden, not_cloneable: notCloneable } = coverage;
  return area(
    { question, answer: [verdict, open, isDry && saving], level: isDry ? 1 : 2 },
    functions.filter((fn) => fn.latest).map((fn) => finding(fn, root)),
    functions.filter((fn) => fn.not_repeatable > 0).map(notRepeatable),
    functions.filter((fn) => fn.undecided + fn.failed + fn.skipped > 0).map(undecided),
    unseen(coverage.never_checked, 'Not checked so far: '),
    unseen(without(coverage.not_comparable, hidden), 'Not fully compared: ', 'Derive `PartialEq` for the value, or say what to compare with `audit_by`.'),
    unseen(hidden, 'Not fully compared: ', 'A field that serde skips may be stale. Say what to compare with `audit_by`.'),
    unseen(notCloneable, 'Not repeated after writes: ', 'Derive `Clone` for `self` and the arguments, or read again in the test.'),
    unseen(without(coverage.skipped_after_writes, notCloneable), 'Not repeated after writes: ', 'Call them again after each write in the test.'),
    unseen(coverage.never_run, 'Writes that have not run so far: '),
  );
}

export const finding = ({ name, checked, outdated, max_age_s: age, latest }, root) =>
  note(
    'error',
    [
      code(shortName(name)),
      ` had ${count(outdated)} of ${count(checked)} answers stale, up to ${spell(age * 1000)} old.`,
      ' The latest is ',
      keyLink(latest.key, root),
      latest.parts.length > 0 && [', where ', code(latest.parts[0]), ' differs'],
    ],
    `Likely cause: ${latest.likely_write}.`,
    `Fix: ${latest.cure}.`,
  );

const notRepeatable = ({ name }) =>
  note(
    'hint',
    [code(shortName(name)), ' is not repeatable: two runs in a row differ'],
    'Say what to compare, as in `audit_by = |user| user.version`.',
  );

function undecided({ name, undecided: late, failed, skipped }) {
  const reasons = [
    late > 0 && `${count(late)} differed shortly before an invalidation that may belong to the change`,
    failed > 0 && `${count(failed)} met an error that may be an outage`,
    skipped > 0 && `${count(skipped)} would have run a function without an audit`,
  ];
  const advice = failed > 0 ? ['Mark errors such as "not found" with `expected_error`.'] : [];
  return note('hint', [code(shortName(name)), ` has undecided answers: ${reasons.filter(Boolean).join('; ')}`], ...advice);
}

const SHOWN = 10;

const without = (names, others) => names.filter((name) => !others.includes(name));

const unseen = (names, text, ...advice) =>
  names.length > 0 &&
  note('hint', [
    text,
    names.slice(0, SHOWN).map((name, at) => [at > 0 && ', ', code(name)]),
    names.length > SHOWN && `, and ${names.length - SHOWN} more`,
  ], ...advice);

export const note = (severity, text, ...advice) =>
  h(
    'p',
    { class: 'note' },
    h('span', { class: `severity ${severity}`, 'aria-hidden': 'true' }),
    h('span', null, text, '.', advice.map((line) => [h('br'), h('span', { class: 'quiet' }, prose(line))])),
  );
