import { h } from '../core/dom.js';
import { number, percent } from '../core/format.js';
import { input } from '../parts/controls.js';
import { badge, card, columns, empty, nodeName, note, row, table, tiles } from '../parts/layout.js';
import { partitionsByOwner, ringPicture } from '../parts/ring.js';

const chosen = { partition: '' };

export function ringView({ ring, changes }) {
  const total = ring.owners.length;
  const pointed = /^\d+$/.test(chosen.partition) && Number(chosen.partition) < total ? Number(chosen.partition) : undefined;
  return [
    tiles({
      Partitions: number(total),
      'Copies of each': changes.n,
      Moving: number(ring.moving.length),
      'Under-replicated': number(ring.underReplicated.length),
    }),
    columns(
      card('Owners', ringPicture(ring, { pointed, isLarge: true }),
        note('Each member has a track, from the outside in. It is solid where the member is the first owner, and faint for other copies.')),
      h('div.stack',
        card('Shares', table([...partitionsByOwner(ring.owners)], {
          Member: ([name]) => nodeName(name),
          'First owner of': ([, { first }]) => number(first.length),
          'Other copies': ([, { others }]) => number(others.length),
          'Share of the keys': ([, { first, others }]) => percent((first.length + others.length) / total),
        })),
        card('One partition', input('Partition', chosen, 'partition', { type: 'number', min: 0, max: total - 1 }),
          pointed === undefined ? empty(`Enter a number from 0 to ${total - 1} to see its owners.`) : partition(ring, pointed)))),
  ];
}

const partition = ({ owners, next, moving, underReplicated }, index) => [
  row('Owners:', owners[index].map(nodeName), underReplicated.includes(index) && badge('error', 'under-replicated')),
  next && row('After the change:', next[index].map(nodeName), moving.includes(index) && badge('warning', 'moving')),
];
