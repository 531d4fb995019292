const noticeMillis = 10_000;
let noticeTimer;
let isScheduled = false;

export const state = {
  /** The response of /security/session. */
  session: undefined,
  /** The newest document of /cluster/overview. */
  overview: undefined,
  /** The figures of the charts, oldest first. */
  samples: [],
  /** Why the overview is not live. */
  failure: undefined,
  /** The result of the last action. */
  notice: undefined,
};

/** Changes the state and draws the page again. */
export function refresh(changes = {}) {
  Object.assign(state, changes);
  if (isScheduled) return;
  isScheduled = true;
  queueMicrotask(() => {
    isScheduled = false;
    document.dispatchEvent(new Event('statechange'));
  });
}

/** Shows the result of an action. An error stays until it is dismissed. */
export function notify(tone, text) {
  clearTimeout(noticeTimer);
  if (tone === 'good') noticeTimer = setTimeout(() => refresh({ notice: undefined }), noticeMillis);
  refresh({ notice: { tone, text } });
}
