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
 * @typedef {{ state: string, members: MemberPurge[] }} PurgeStatus
 */

/** @type {PurgeStatus | undefined} The latest purge of each member, whichever client has started it. */
let status;
let failure = '';
let askedAt = '';
/** @type {Promise<PurgeStatus> | undefined} Only the response to this request counts. */
let pending;

// The next visit must not begin with the outcome of an earlier one.
addEventListener('hashchange', () => replace(undefined));

/** @param {PurgeStatus | undefined} next */
function replace(next) {
  [status, failure, askedAt, pending] = [next, '', '', undefined];
  refresh();
}

/** @param {string} at The time of the overview. The card follows it, so a paused or hidden page asks nothing. */
export function purgeCard(at) {
  follow(at);
  return card('Purge',
    note('Each member removes the bytes of deleted, overwritten and expired values from its files by itself. A purge does that now.'),
    row(button('Purge now', start, { refusal: refusal('members') })),
    h('div', { role: 'status', 'aria-label': 'Outcome of the purge' }, status && outcome(status)),
    failure && banner('warning', `The state of the purge is unknown. ${failure}`),
    status && table(status.members, { Member: ({ name }) => nodeName(name), State: stateOf, Remains: remainsOf }));
}

/** @param {string} at */
async function follow(at) {
  if (pending || at === askedAt) return;
  askedAt = at;
  const request = pending = call('GET', 'cluster/purge');
  const { next, error } = await request.then(value => ({ next: value, error: '' }), ({ message }) => ({ next: undefined, error: message }));
  if (request !== pending) return;
  [status, failure, pending] = [next, error, undefined];
  refresh();
}

const start = () => openDialog({
  title: 'Purge all members',
  content: () => 'Each member reads all its keys and rewrites its files, which loads its disk. No present value changes.',
  verb: 'Purge',
  action: async () => replace(await call('POST', 'cluster/purge')),
});

/** @param {PurgeStatus} purge */
function outcome({ state }) {
  if (state === 'running') return banner('info', 'The purge runs. It continues if you leave this page.');
  if (state === 'incomplete') return banner('error', 'Deleted values may remain. Remove the causes, and purge again.');
  return state === 'clean' && banner('good', 'All members are clean of the values that were deleted before their last purge.',
    'Later deletes wait for the next one. Earlier backups and exports keep their values.');
}

/** @param {MemberPurge} member */
function stateOf({ state, percent, activity, finishedAt }) {
  if (state === 'running') return [prose(activity), progress(percent, 100, `${percent} %`)];
  if (state === 'none') return finishedAt ? `last rewritten ${date(finishedAt)}` : 'not purged yet';
  return [badge(state === 'clean' ? 'good' : 'error', state), finishedAt && note(`ended ${date(finishedAt)}`)];
}

/** @param {MemberPurge} member */
const remainsOf = ({ state, remains }) => state === 'clean' ? 'nothing' : remains.map(text => h('p', prose(text)));
