import { number } from '../core/format.js';
import { badge, card, empty, nodeName, prose, row, table } from '../parts/layout.js';

export function akkaView({ members, node }) {
  const own = members.find(({ member }) => member.name === node)?.details?.akka;
  const regions = members.flatMap(({ member, details }) => details?.akka?.regions.map(region => ({ ...region, node: member.name })) ?? []);
  return [
    card('Akka members', own ? memberTable(own) : empty(`${node} reports no Akka cluster.`)),
    card('Shards', table(regions, {
      Member: region => nodeName(region.node),
      Region: region => prose(region.name),
      Shards: region => number(region.shards),
      Entities: region => number(region.entities),
    }, { whenEmpty: 'No member reports a shard region.' })),
  ];
}

const memberTable = ({ members, leader }) => table(members, {
  Address: member => prose(member.address),
  Status: ({ address, status, reachable }) => row(
    badge(status === 'up' ? 'good' : 'warning', status),
    !reachable && badge('error', 'unreachable'),
    address === leader && badge('info', 'leader')),
  Roles: member => prose(member.roles.join(', ')),
  Version: member => member.version,
}, { whenEmpty: 'The actor system has not joined a cluster yet.' });
