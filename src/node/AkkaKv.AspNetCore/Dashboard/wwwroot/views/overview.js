import { h } from '../core/dom.js';
import { bytes, number, sum } from '../core/format.js';
import { state } from '../core/state.js';
import { chart } from '../parts/chart.js';
import { banner, card, columns, link, prose, tiles } from '../parts/layout.js';
import { ringPicture } from '../parts/ring.js';
import { memberTable } from './members.js';

const severities = { error: 'Error', warning: 'Warning', info: 'Note' };

export function overviewView(overview) {
  const { members, ring } = overview;
  const total = figure => sum(members.map(({ details }) => details?.disk?.[figure]));
  const userKeys = total('userKeys');
  return [
    problemList(overview),
    userKeys === 0 && banner('info', 'The cluster has no keys yet.', h('p', link('keys/demo/greeting', 'Put a first key'))),
    tiles({
      'Members reachable': `${members.filter(({ member }) => member.reachable).length} of ${members.length}`,
      'Requests a second': number(state.samples.at(-1).requests),
      'Copies of keys': number(userKeys),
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
