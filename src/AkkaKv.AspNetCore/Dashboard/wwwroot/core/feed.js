import { sum } from './format.js';
import { subscribe } from './http.js';
import { refresh, state } from './state.js';

const historyMillis = 600_000;
const samplesMax = 300;
let stop;

/** Starts or stops the stream of overviews. */
export function followOverview(isWanted) {
  if (isWanted) {
    stop ??= subscribe('cluster/overview', receive, error => refresh({ failure: error.message }));
  } else if (stop) {
    stop();
    stop = undefined;
  }
}

function receive(overview, isFirst) {
  const { members, operations } = overview;
  const sample = {
    at: Date.parse(overview.at),
    followsGap: isFirst,
    requests: sum(members.map(({ details }) => details?.load?.requestsPerSecond)),
    errors: sum(members.map(({ details }) => details?.load?.errorsPerSecond)),
    phi: new Map(members.map(({ member }) => [member.name, member.health?.phi])),
    gossip: new Map(members.map(({ member, details }) => [member.name, details?.load?.gossipPerSecond])),
    hints: new Map(members.flatMap(({ member, details }) =>
      details?.report.hints.map(({ target, keys }) => [`${member.name} ${target}`, keys]) ?? [])),
    operations: new Map(operations.map(row => [`${row.protocol} ${row.operation}`, row])),
  };
  const earlier = state.samples.filter(({ at }) => at < sample.at && at > sample.at - historyMillis);
  refresh({ overview, samples: [...earlier, sample].slice(-samplesMax), failure: undefined });
}
