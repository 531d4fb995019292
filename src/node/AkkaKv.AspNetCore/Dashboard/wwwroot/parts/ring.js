import { h } from '../core/dom.js';
import { count, number } from '../core/format.js';
import { state } from '../core/state.js';
import { legend, nodeTone } from './layout.js';

const [innerRadius, outerRadius] = [42, 88];

// More arcs than this are thinner than a pixel.
const arcsMax = 1024;

/** One track for each member, filled where it owns the partition. The partitions run clockwise from the top. */
export function ringPicture({ owners, moving = [], underReplicated = [] }, { pointed, isLarge } = {}) {
  const total = owners.length;
  const held = partitionsByOwner(owners);
  const pitch = (outerRadius - innerRadius) / Math.max(2, held.size);
  const isDown = name => state.overview.members.some(({ member }) => member.name === name && !member.reachable);
  const toneOf = name => `${nodeTone(name)}${isDown(name) ? '.down' : ''}`;
  const track = (tone, partitions, radius, width) => h(`path.${tone}`, { d: arcs(partitions, total, radius), 'stroke-width': width });
  const hasPointer = pointed !== undefined;
  const label = hasPointer ? `Partition ${pointed} belongs to ${owners[pointed].join(', ')}` : `A ring of ${count(total, 'partition')}`;

  return [
    h(isLarge ? 'svg.ring.large' : 'svg.ring', { viewBox: '-108 -108 216 216', role: 'img', 'aria-label': label },
      [...held].map(([name, { first, others }], index) => {
        const radius = outerRadius - (index + 0.5) * pitch;
        return [
          h('circle', { r: radius, 'stroke-width': pitch * 0.85 }),
          track(`replica.${toneOf(name)}`, others, radius, pitch * 0.85),
          track(toneOf(name), first, radius, pitch * 0.85),
        ];
      }),
      track('moving', moving, 92, 3),
      track('error', underReplicated, 97, 3),
      hasPointer && h('path.pointer', { d: 'M0 -39V-100l-3 -6h6l-3 6', transform: `rotate(${360 * (pointed + 0.5) / total})` }),
      h('text', { y: 2 }, pointed ?? number(total)),
      h('text.unit', { y: 14 }, hasPointer ? 'partition' : 'partitions')),
    legend([
      ...[...held.keys()].map(name => [toneOf(name), isDown(name) ? `${name} (unreachable)` : name]),
      moving.length > 0 && ['moving', `${number(moving.length)} moving`],
      underReplicated.length > 0 && ['error', `${number(underReplicated.length)} under-replicated`],
    ].filter(Boolean)),
  ];
}

/** For each member, by name: the partitions of which it is the first owner, and its other ones. */
export function partitionsByOwner(owners) {
  const held = new Map([...new Set(owners.flat())].sort().map(name => [name, { first: [], others: [] }]));
  owners.forEach((names, partition) => names.forEach((name, rank) => held.get(name)[rank === 0 ? 'first' : 'others'].push(partition)));
  return held;
}

function arcs(partitions, total, radius) {
  const slots = Math.min(total, arcsMax);
  const filled = new Set(partitions.map(partition => Math.floor(partition * slots / total)));
  const at = slot => [Math.cos, Math.sin].map(axis => (radius * axis(2 * Math.PI * (slot / slots - 0.25))).toFixed(2)).join(' ');
  const arcTo = slot => `A${radius} ${radius} 0 0 1 ${at(slot)}`;
  // Two halves, because one arc cannot be a whole circle.
  return [...filled].map(slot => `${filled.has(slot - 1) ? '' : `M${at(slot)}`}${arcTo(slot + 0.5)}${arcTo(slot + 1)}`).join('');
}
