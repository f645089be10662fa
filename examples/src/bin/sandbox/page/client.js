//! The routes of the sandbox that the page calls.

export const getToken = () => sessionStorage.getItem('sandbox-token');
export const setToken = (token) => sessionStorage.setItem('sandbox-token', token.trim());

/** A character of the token that no header can carry, such as a typographic quote. */
export const foreignCharacter = () => getToken()?.match(/[^ -~]/u)?.[0];

/** Throws an error with the `status` of the answer, and the `line` of a mistake in a scenario. */
async function call(method, path, body) {
  const token = getToken();
  const headers = token && !foreignCharacter() ? { authorization: `Bearer ${token}` } : {};
  const response = await fetch(path, { method, headers, body }).catch(() => {
    throw new Error('The sandbox does not answer. Is it still running?');
  });
  const isJson = response.headers.get('content-type')?.includes('json');
  const answer = await (isJson ? response.json() : response.text());
  if (response.ok) return answer;
  throw Object.assign(new Error(answer.error ?? answer), { status: response.status, line: answer.line });
}

export const catalog = () => call('GET', '/demo/scenarios/catalog');
export const run = (text) => call('POST', '/demo/scenarios/document/run-alone', text);
export const rustTest = (text) => call('POST', '/demo/scenarios/document/export', text);
