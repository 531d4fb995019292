import { h } from '../core/dom.js';
import { between, bytes, count, duration, millis, number, percent, unknown } from '../core/format.js';
import { call } from '../core/http.js';
import { refusal } from '../core/session.js';
import { state } from '../core/state.js';
import { chart } from '../parts/chart.js';
import { confirmByName } from '../parts/confirm.js';
import { button } from '../parts/controls.js';
import { badge, banner, card, columns, nodeName, nodeTone, note, prose, row, table } from '../parts/layout.js';

const actions = {
  Repair: {
    method: 'POST', path: 'repair', permission: 'operator',
    text: 'The member compares all its partitions with the other owners, and exchanges the keys that differ. It continues to serve.',
  },
  Drain: {
    method: 'POST', path: 'drain', permission: 'members',
    text: 'The member reports that it is not ready, so load balancers move its clients away. It keeps its data. A restart ends the drain.',
    warning: name => !state.overview?.members.some(({ member, details }) => member.name !== name && details?.health.ready)
      && 'No other member is ready, so load balancers will have no node for their clients.',
  },
  Resume: { method: 'DELETE', path: 'drain', permission: 'members', text: 'The drain ends, so load balancers send clients again.' },
};

export function membersView(overview) {
  const { members, node, phiThreshold } = overview;
  const peers = members.map(({ member }) => member).filter(member => !member.self);
  const series = (figure, { name }) => ({ name, tone: nodeTone(name), of: sample => sample[figure].get(name) });
  return [
    card('Health and load', memberTable(overview, {
      Actions: ({ member, details }) => row(memberAction('Repair', member), memberAction(details?.draining ? 'Resume' : 'Drain', member)),
    })),
    overview.datacenters && card('Datacenters', note(`Replicas: ${overview.changes.datacenters ?? 'changing'}. ${overview.changes.datacenterRisk ?? ''}`),
      table(overview.datacenters, {
        Datacenter: ({ name }) => prose(name),
        Reachable: one => badge(one.reachable < one.members ? 'error' : 'good', `${one.reachable} of ${one.members}`),
        [`Round trip from ${node}`]: ({ roundTrip }) => duration(roundTrip),
        'Behind by': ({ hints, behind }) => hints > 0 ? `${count(hints, 'write')}, ${duration(behind)}` : 'nothing',
      }, { keyOf: ({ name }) => name })),
    columns(
      card('Suspicion (phi)', note(`Phi grows while a member is silent. At ${phiThreshold}, ${node} stops sending it requests.`),
        chart(peers.map(member => series('phi', member)), { limit: phiThreshold })),
      card('Gossip a second', note('Gossip carries the heartbeats of all members.'),
        chart(members.map(({ member }) => series('gossip', member))))),
    card(`As ${node} sees the others`, table(peers, {
      Member: member => nodeName(member.name),
      'Last heartbeat': ({ health }) => duration(health?.heartbeatAge),
      'Clock skew': ({ health }) => duration(health?.clockSkew),
      'Last comparison': ({ health }) => duration(health?.sinceExchange),
      'Keys that differed': ({ health }) => number(health?.differingKeys),
    }, { whenEmpty: 'This node is the only member.' })),
  ];
}

export function memberTable({ members, at }, moreCells) {
  const pair = (figures, describe) => figures ? describe(figures).map((text, index) => index ? h('small', text) : text) : unknown;
  const place = members.some(({ member }) => member.datacenter) ? 'Datacenter/zone' : 'Zone';
  return table(members, {
    Member: ({ member }) => [nodeName(member.name), note(member.endpoint)],
    Health: healthBadge,
    Load: ({ details }) => pair(details?.load, load =>
      [`${number(load.requestsPerSecond)} requests/s`, load.requestsPerSecond > 0 && `p99 ${millis(load.p99Millis)}`]),
    Process: ({ details }) => pair(details, ({ load, memoryBytes }) => [bytes(memoryBytes), `${percent(load?.cpuCores)} of a core`]),
    Keys: ({ details }) => pair(details?.disk, ({ userKeys, deadKeys, internalKeys }) =>
      [count(userKeys, 'key'), `${number(deadKeys)} dead, ${number(internalKeys)} internal`]),
    Disk: ({ details }) => pair(details?.disk, ({ logBytes, freeBytes }) =>
      freeBytes === undefined ? ['in memory'] : [bytes(logBytes), `${bytes(freeBytes)} free`]),
    Version: ({ details }) => pair(details, ({ version, startedAt }) => [version, `up ${between(startedAt, at)}`]),
    [place]: ({ member }) => pair(member, ({ datacenter, zone, weight }) =>
      [prose([datacenter, zone].filter(Boolean).join('/') || 'none'), `weight ${weight}`]),
    ...moreCells,
  }, { keyOf: ({ member }) => member.name });
}

function healthBadge({ member, details, silence }) {
  if (!member.reachable) return badge('error', member.health?.state === 'suspected' ? 'suspected' : 'unreachable');
  if (state.failure) return note('unknown');
  if (!details) return [badge('warning', 'no report'), note(silence)];
  if (details.draining) return badge('warning', 'draining');
  return details.health.ready ? badge('good', 'ready') : badge('warning', 'not ready');
}

export function memberAction(verb, { name }) {
  const { method, path, permission, text, warning } = actions[verb];
  const title = `${verb} ${name}`;
  const content = () => [text, warning?.(name) && banner('warning', warning(name))];
  const run = async () => await confirmByName({ title, name, content })
    && (await call(method, `cluster/members/${encodeURIComponent(name)}/${path}`)).detail;
  return button(verb, run, { label: title, refusal: refusal(permission) });
}
