import { h } from '../core/dom.js';
import { date } from '../core/format.js';
import { call } from '../core/http.js';
import { refusal } from '../core/session.js';
import { refresh } from '../core/state.js';
import { button } from '../parts/controls.js';
import { openDialog } from '../parts/dialog.js';
import { badge, banner, card, nodeName, note, progress, prose, row, table } from '../parts/layout.js';

/**
 * @typedef {{ name: string, state: string, percent: number, activity: string, remains: string[], finishedAt?: string }} MemberPurge
 * @typedef {{ id?: string, state: string, members: MemberPurge[] }} PurgeStatus
 */

/** @type {PurgeStatus | undefined} The purge that this page has started, or else the latest one of each member. */
let status;
let failure = '';
let askedAt = '';
let isAsking = false;

/** @param {string} at The time of the overview. The card follows it, so a paused or hidden page asks nothing. */
export function purgeCard(at) {
  follow(at);
  return card('Purge',
    note('Each member removes the bytes of deleted, overwritten and expired values from its files by itself. A purge does that now.'),
    row(button('Purge now', start, { refusal: refusal('members') })),
    h('div', { role: 'status', 'aria-label': 'Outcome of the purge' }, status?.id && outcome(status)),
    failure && banner('warning', `The state of the purge is not current. ${failure}`),
    status && table(status.members, { Member: ({ name }) => nodeName(name), State: stateOf, Remains: remainsOf }));
}

/** @param {string} at */
async function follow(at) {
  if (isAsking || at === askedAt || (status?.id && status.state !== 'running')) return;
  [askedAt, isAsking] = [at, true];
  const id = status?.id;
  try {
    const next = await call('GET', id ? `cluster/purge/${id}` : 'cluster/purge');
    // The user may have started a purge meanwhile.
    if (status?.id === id) [status, failure] = [next, ''];
  } catch (error) {
    failure = /** @type {Error} */ (error).message;
  }
  isAsking = false;
  refresh();
}

const start = () => openDialog({
  title: 'Purge all members',
  content: () => 'Each member reads all its keys and rewrites its files, which loads its disk. No present value changes.',
  verb: 'Purge',
  async action() {
    [status, failure] = [await call('POST', 'cluster/purge'), ''];
  },
});

/** @param {PurgeStatus} purge */
function outcome({ state }) {
  if (state === 'running') return banner('info', 'The purge runs. It continues if you leave this page.');
  return state === 'clean'
    ? banner('good', 'All members are clean. Earlier backups and exports keep their values.')
    : banner('error', 'Deleted values may remain. Remove the causes, and purge again.');
}

/** @param {MemberPurge} member */
function stateOf({ state, percent, activity, finishedAt }) {
  if (state === 'running') return [prose(activity), progress(percent, 100, `${percent} %`)];
  if (state === 'none') return finishedAt ? `last rewritten ${date(finishedAt)}` : 'not purged yet';
  return [badge(state === 'clean' ? 'good' : 'error', state), finishedAt && note(`ended ${date(finishedAt)}`)];
}

/** @param {MemberPurge} member */
const remainsOf = ({ state, remains }) => state === 'clean' ? 'nothing' : remains.map(text => h('p', prose(text)));
