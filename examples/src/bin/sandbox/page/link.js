//! A whole scenario in the fragment of an address. Base64 survives chats and Markdown, which brackets do not.

const PREFIX = '#s=';

/** A link begins with the length of the rest, which shows whether it was cut off. Earlier links have none. */
const LENGTH = /^(\d+)\./;

export function linkTo(text) {
  const bytes = Array.from(new TextEncoder().encode(text), (byte) => String.fromCharCode(byte));
  const letters = btoa(bytes.join('')).replaceAll('+', '-').replaceAll('/', '_').replaceAll('=', '');
  return `${PREFIX}${letters.length}.${letters}`;
}

/** `null` if the fragment holds no scenario. */
export function textOf(fragment) {
  if (!fragment.startsWith(PREFIX)) return null;
  const [start = '', length = 0] = fragment.slice(PREFIX.length).match(LENGTH) ?? [];
  const letters = fragment.slice(PREFIX.length + start.length);
  if (letters.length < length) throw new Error('This link is cut off. Ask for the whole link, or choose a scenario.');
  try {
    const bytes = atob(letters.replaceAll('-', '+').replaceAll('_', '/'));
    return new TextDecoder().decode(Uint8Array.from(bytes, (letter) => letter.charCodeAt(0)));
  } catch {
    throw new Error('This link is damaged. Ask for it again, or choose a scenario.');
  }
}
