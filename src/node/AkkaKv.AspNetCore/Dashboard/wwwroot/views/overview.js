import { h } from '../core/dom.js';
import { bytes, number, sum, unknown } from '../core/format.js';
import { call } from '../core/http.js';
import { refresh, state } from '../core/state.js';
import { chart } from '../parts/chart.js';
import { banner, card, columns, link, note, prose, tiles } from '../parts/layout.js';
import { ringPicture } from '../parts/ring.js';
import { memberTable } from './members.js';

const severities = { error: 'Error', warning: 'Warning', info: 'Note' };

const [recountMillis, retryMillis] = [10_000, 2000];
const counted = { keys: undefined, copies: undefined, at: 0, isRunning: false };

// The members report only their copies. A count asks the owners of all partitions, so it is repeated only when it may be outdated.
function keyCount(copies) {
  const isOld = Date.now() - counted.at > (Number.isFinite(counted.keys) ? recountMillis : retryMillis);
  if (!counted.isRunning && !state.failure && (isOld || copies !== counted.copies)) {
    counted.isRunning = true;
    call('GET', 'buckets').then(({ buckets }) => buckets.reduce((total, { keys }) => total + keys, 0), () => undefined).then(keys => {
      Object.assign(counted, { keys, copies, at: Date.now(), isRunning: false });
      refresh();
    });
  }
  return counted.keys;
}

export function overviewView(overview) {
  const { members, ring } = overview;
  const total = figure => sum(members.map(({ details }) => details?.disk?.[figure]));
  const userKeys = total('userKeys');
  return [
    problemList(overview),
    userKeys === 0 && banner('info', 'The cluster has no keys yet.', h('p', link('keys/demo/greeting', 'Put a first key'))),
    tiles({
      'Members reachable': state.failure ? unknown : `${members.filter(({ member }) => member.reachable).length} of ${members.length}`,
      'Requests a second': number(state.samples.at(-1).requests),
      Keys: [number(keyCount(userKeys)), note(`${number(userKeys)} with their copies`)],
      'Dead keys': number(total('deadKeys')),
      'Internal records': number(total('internalKeys')),
      'Live data': bytes(total('liveBytes')),
      'Hints waiting': number(sum(members.map(({ hintsFor }) => hintsFor))),
    }),
    card('Members', memberTable(overview)),
    columns(
      card('Ring', ringPicture(ring)),
      card('Requests a second', chart([
        { name: 'requests', tone: 'series-0', of: sample => sample.requests },
        { name: 'errors', tone: 'error', of: sample => sample.errors },
      ]))),
  ];
}

function problemList({ problems, changes }) {
  const hasChange = changes.staged.length > 0 || changes.phase !== 'settled';
  return h('section.stack', { 'aria-label': 'Problems' },
    problems.length === 0 && !state.failure && banner('good', 'All is well.', 'Every member is reachable, and none reports a problem.'),
    problems.map(({ severity, text, advice }) =>
      banner(severity, `${severities[severity]}: ${text}`, advice && prose(advice))),
    hasChange && h('p', link('changes', 'Review the change of members')));
}
