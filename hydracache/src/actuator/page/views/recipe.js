//! How to narrow a read safely. The advice about frequent invalidations links here.

import { area, code, prose, RECIPE } from '../components.js';
import { h } from '../dom.js';

const EXAMPLE = `#[cached(only = ["users", "users_of:{team}"])]
fn members(team: u64) -> Vec<User>

#[invalidates(tags = ["user:{id}", "users_of:{team}"])]
fn insert_edit_or_delete(id: u64, team: u64)

#[invalidates(tags = ["user:{id}", "users_of:{old}", "users_of:{new}"])]
fn change_team(id: u64, old: u64, new: u64)`;

const STEPS = [
  '1. Check that one column chooses the rows, such as the team of a user. This page cannot see your query.',
  '2. Add the tags of the old and the new team to every write of a user. With several processes, deploy that first.',
  '3. Put that tag into `only`, which promises that no other row changes the value. Keep the tags that the writes already have: other reads rely on them.',
  '4. Run with `HYDRACACHE_AUDIT=dry-run`. Every call then runs its query, and the overview counts the stale answers.',
];

export const recipe = {
  title: () => 'Narrow a read',
  reads: () => [],
  render: () =>
    area(
      { question: 'How do I narrow a read?', answer: 'Promise that it depends only on the rows of one parent.', level: 1 },
      h('pre', { tabindex: '0' }, EXAMPLE),
      STEPS.map((step) => h('p', { class: 'because' }, prose(step))),
      h('p', { class: 'quiet' }, 'The manual covers pages, counts and writes to many rows: ', code(RECIPE)),
    ),
};
