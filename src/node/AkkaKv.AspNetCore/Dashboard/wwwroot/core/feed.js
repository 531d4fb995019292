import { sum } from './format.js';
import { call, subscribe } from './http.js';
import { refresh, state } from './state.js';

const historyMillis = 600_000;
const samplesMax = 300;
let stop;

/** Starts or stops the stream of overviews. */
export function followOverview(isWanted) {
  if (isWanted) {
    stop ??= subscribe('cluster/overview', receive, fail);
  } else if (stop) {
    stop();
    stop = undefined;
  }
}

// The last overview is from the silent node itself, so it calls that node reachable.
function fail({ message, isSilent }) {
  const own = isSilent && state.overview?.members.find(({ member }) => member.self);
  if (own) own.member.reachable = false;
  refresh({ failure: isSilent && state.overview ? `${state.overview.node} does not respond to this page.` : message });
}

function receive(overview, isFirst) {
  const { members, operations, changes } = overview;
  const sample = {
    at: Date.parse(overview.at),
    followsGap: isFirst,
    requests: sum(members.map(({ details }) => details?.load?.requestsPerSecond)),
    errors: sum(members.map(({ details }) => details?.load?.errorsPerSecond)),
    phi: new Map(members.map(({ member }) => [member.name, member.health?.phi])),
    gossip: new Map(members.map(({ member, details }) => [member.name, details?.load?.gossipPerSecond])),
    hints: new Map(members.flatMap(({ member, details }) =>
      details?.report.hints.map(({ target, keys }) => [`${member.name} ${target}`, keys]) ?? [])),
    operations: byName(operations),
    changeProgress: `${changes.phase} ${changes.progress.map(({ partitionsDone, keysMoved }) => partitionsDone + keysMoved)}`,
  };
  const earlier = state.samples.filter(({ at }) => at < sample.at && at > sample.at - historyMillis);
  refresh({ overview, samples: [...earlier, sample].slice(-samplesMax), failure: undefined });
  if (isFirst) fillGap(earlier.at(-1)?.at ?? 0, sample);
}

const byName = operations => new Map(operations.map(row => [`${row.protocol} ${row.operation}`, row]));

// The members remember the last minutes. Without them the charts only have a gap, so a failure is not shown.
async function fillGap(start, end) {
  const { samples = [] } = await call('GET', 'cluster/history').catch(() => ({}));
  const past = samples.map(({ at, requests, errors, operations, gossip, phi = {} }) => ({
    at: Date.parse(at),
    requests,
    errors,
    phi: new Map(Object.entries(phi)),
    gossip: new Map(Object.entries(gossip)),
    hints: new Map(),
    operations: byName(operations),
  })).filter(({ at }) => at > start && at < end.at);
  if (past.length === 0 || !state.samples.includes(end)) return;
  past[0].followsGap = Date.parse(samples[0].at) > start;

  // The members begin their finer measurements with the first overview, so that one has no rates.
  const { requests, errors, gossip, operations } = end.requests === undefined ? past.at(-1) : end;
  Object.assign(end, { requests, errors, gossip, operations, followsGap: false });
  refresh({ samples: [...state.samples, ...past].sort((one, other) => one.at - other.at).slice(-samplesMax) });
}
