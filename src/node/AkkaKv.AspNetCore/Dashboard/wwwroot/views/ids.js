import { between, date, number, sum } from '../core/format.js';
import { badge, card, columns, nodeName, note, table, tiles } from '../parts/layout.js';
import { decodeCard, schemesCard } from './schemes.js';

export function idsView({ at, ids, changes: { workers }, members }) {
  const issued = entry => entry?.details && (entry.details.report.counters.ids_issued ?? 0);
  return [
    tiles({
      'Issued since the start': number(sum(members.map(issued))),
      'Worker numbers of nodes': `${number(workers.length)} of ${number(ids?.workers)}`,
      'Horizon of Snowflake ids': [between(at, ids?.horizon), note(`The time bits end ${date(ids?.horizon)}.`)],
    }),
    columns(schemesCard(), decodeCard()),
    card('Leases', note('A node issues Snowflake ids until its lease ends. It renews the lease halfway, which needs a majority.'),
      table(workers, {
        Holder: lease => nodeName(lease.node),
        'Worker number': lease => lease.worker,
        Issued: lease => number(issued(members.find(({ member }) => member.name === lease.node))),
        Ends: lease => lease.until ? date(lease.until) : 'never',
        Remaining: lease => remaining(lease, at),
      }, { whenEmpty: 'No node holds a worker number yet.' })),
  ];
}

function remaining({ until }, at) {
  if (!until) return 'assigned by hand';
  return Date.parse(until) > Date.parse(at) ? badge('good', `${between(at, until)}\u00a0left`) : badge('error', 'expired');
}
