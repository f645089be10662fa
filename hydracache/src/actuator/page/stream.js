//! The stream of events. `EventSource` cannot send the token in a header, and an address ends up in logs.

import { headers, ROUTES } from './api.js';

const RECONNECT_MS = 2000;
/** The application sends a comment every 15 seconds, so a longer silence is a dead connection. */
const SILENCE_MS = 40_000;

let connection = null;

/** Hands over each event as it arrives, and ends an earlier stream. After a new connection, the latest events arrive again. */
export async function listen(take) {
  connection?.abort();
  const own = new AbortController();
  connection = own;
  // The banner reports an outage, so a stream that fails only connects again.
  await follow(own, take).catch(() => {});
  setTimeout(() => connection === own && listen(take), RECONNECT_MS);
}

async function follow(own, take) {
  const watch = () => setTimeout(() => own.abort(), SILENCE_MS);
  let silence = watch();
  const response = await fetch(`${ROUTES}events`, { headers: headers(), signal: own.signal });
  const reader = response.body.pipeThrough(new TextDecoderStream()).getReader();
  let rest = '';
  for (let part = await reader.read(); !part.done && connection === own; part = await reader.read()) {
    clearTimeout(silence);
    silence = watch();
    const lines = (rest + part.value).split('\n');
    rest = lines.pop();
    for (const line of lines) if (response.ok && line.startsWith('data:')) take(JSON.parse(line.slice('data:'.length)));
  }
}
