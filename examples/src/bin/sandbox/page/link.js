//! A whole scenario in the fragment of an address. Base64 survives chats and Markdown, which brackets do not.

const PREFIX = '#s=';

export function linkTo(text) {
  const bytes = Array.from(new TextEncoder().encode(text), (byte) => String.fromCharCode(byte));
  return PREFIX + btoa(bytes.join('')).replaceAll('+', '-').replaceAll('/', '_').replaceAll('=', '');
}

/** `null` if the fragment holds no scenario. */
export function textOf(fragment) {
  if (!fragment.startsWith(PREFIX)) return null;
  try {
    const bytes = atob(fragment.slice(PREFIX.length).replaceAll('-', '+').replaceAll('_', '/'));
    return new TextDecoder().decode(Uint8Array.from(bytes, (letter) => letter.charCodeAt(0)));
  } catch {
    throw new Error('This link is damaged. Ask for it again, or choose a scenario.');
  }
}
