//! A timeline as the page tells it: a `reset` begins a new part, whose clock starts at zero.

const MAX_EVENTS = 300;
const DAY_MS = 86_400_000;

/** `id` is the position in the timeline, `at` that among the shown events, and `column` that in the part. */
export function partsOf({ timeline, steps }) {
  const parts = [[]];
  let [at, origin] = [0, 0];
  for (const [id, event] of timeline.slice(0, MAX_EVENTS).entries()) {
    if (event.kind === 'reset') {
      parts.push([]);
      origin = event.at_ms;
      continue;
    }
    const chapter = steps.slice(0, event.step + 1).findLast(({ name }) => name)?.name;
    const time = clock(event.at_ms - origin);
    parts.at(-1).push({ ...event, id, at: at++, column: parts.at(-1).length, chapter, time });
  }
  return parts.filter((events) => events.length > 0);
}

/** All events of the part that begins with the event `first`, including those that are not drawn. */
export function wholePart({ timeline }, first) {
  const end = timeline.findIndex(({ kind }, id) => id > first.id && kind === 'reset');
  return timeline.slice(first.id, end < 0 ? undefined : end);
}

export const hiddenEvents = ({ timeline }) => Math.max(0, timeline.length - MAX_EVENTS);

function clock(ms) {
  if (ms < 1000) return `${Math.round(ms)} ms`;
  if (ms < 60_000) return `${Number((ms / 1000).toFixed(1))} s`;
  if (ms >= DAY_MS) return `day ${Math.floor(ms / DAY_MS) + 1}`;
  const two = (number) => String(Math.floor(number) % 60).padStart(2, '0');
  return `${Math.floor(ms / 3_600_000)}:${two(ms / 60_000)}:${two(ms / 1000)}`;
}
