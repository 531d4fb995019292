const retryMillis = 1000;
const requestMillisMax = 30_000;
const silenceMillisMax = 10_000;

export const delay = millis => new Promise(resolve => setTimeout(resolve, millis));

/**
 * Sends a request to the node of this page. A failure is an Error with a text for the user, and a response's `status` and `outcome`.
 * @param {string} method
 * @param {string} path
 * @param {{ json?: object, body?: BodyInit, headers?: Record<string, string>, signal?: AbortSignal }} [options]
 */
export async function request(method, path, { json, body, headers, signal = AbortSignal.timeout(requestMillisMax) } = {}) {
  const token = sessionStorage.getItem('akkakv.token');
  const message = new Request(`../${path}`, {
    method,
    signal,
    cache: 'no-store',
    body: json ? JSON.stringify(json) : body,
    headers: {
      'X-Requested-With': 'fetch',
      ...token && { Authorization: `Bearer ${token}` },
      ...json && { 'Content-Type': 'application/json' },
      ...headers,
    },
  });
  const response = await fetch(message).catch(() => {
    const doubt = method === 'GET' || path === 'batch/get' ? '' : ' A change may still take effect: check before you repeat it.';
    throw Object.assign(new Error(`The node at ${location.host} did not respond.${doubt}`), { isSilent: true });
  });
  if (response.status < 400) return response;
  if (response.status === 401 || response.status === 403) dispatchEvent(new Event('accessrefused'));
  const problem = await response.json().catch(() => ({}));
  const error = new Error(problem.detail ?? `The node responded with status ${response.status}. See its log.`);
  throw Object.assign(error, { status: response.status, outcome: problem.outcome });
}

export const call = async (method, path, options) => (await request(method, path, options)).json();

/**
 * Follows a stream of server-sent events while the page is visible, and resumes after its last id. EventSource cannot send a token.
 * Returns a function that stops it.
 */
export function subscribe(path, onEvent, onFailure) {
  const position = {};
  let current;

  // The node refuses a cursor that it cannot continue, as after a change of the bucket's history.
  function fail(error) {
    if (error.status !== 400 || !position.cursor) return onFailure(error);
    position.cursor = undefined;
    onEvent({ kind: 'lost' }, false);
  }

  async function follow() {
    current?.abort();
    const { signal } = current = new AbortController();
    while (!signal.aborted && !document.hidden) {
      await readEvents(path, position, signal, onEvent).catch(error => signal.aborted || fail(error));
      await delay(retryMillis);
    }
  }

  document.addEventListener('visibilitychange', follow);
  follow();
  return () => {
    document.removeEventListener('visibilitychange', follow);
    current.abort();
  };
}

async function readEvents(path, position, stopped, onEvent) {
  // A frozen node or a cut network does not close the connection.
  const ended = new AbortController();
  const watchSilence = () => setTimeout(() => ended.abort(), silenceMillisMax);
  let timer = watchSilence();
  try {
    const signal = AbortSignal.any([stopped, ended.signal]);
    const headers = { Accept: 'text/event-stream', ...position.cursor && { 'Last-Event-ID': position.cursor } };
    const response = await request('GET', path, { signal, headers });
    const reader = response.body.pipeThrough(new TextDecoderStream()).getReader();
    for (let rest = '', isFirst = true; ;) {
      const { value } = await reader.read().catch(() => ({}));
      if (value === undefined || stopped.aborted) throw new Error('The connection to the node has ended.');
      clearTimeout(timer);
      timer = watchSilence();
      const lines = (rest + value).split('\n');
      rest = lines.pop();
      for (const line of lines) {
        if (line.startsWith('id:')) position.cursor = line.slice('id:'.length).trim();
        if (!line.startsWith('data:')) continue;
        onEvent(JSON.parse(line.slice('data:'.length)), isFirst);
        isFirst = false;
      }
    }
  } finally {
    clearTimeout(timer);
    ended.abort();
  }
}
