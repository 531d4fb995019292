import { bytes, count, date, duration, millis, number, unknown } from '../core/format.js';
import { state } from '../core/state.js';
import { badge, banner, card, columns, nodeName, note, progress, prose, table } from '../parts/layout.js';
import { memberAction } from './members.js';
import { purgeCard } from './purge.js';

const memberCell = ({ member }) => nodeName(member.name);

export function maintenanceView({ at, members }) {
  const nodes = members.filter(({ details }) => details).map(({ member, details }) => ({ member, ...details }));
  const missing = members.filter(({ details }) => !details?.report.isComplete).map(({ member }) => member.name);
  const each = items => nodes.flatMap(node => items(node).map(item => ({ ...node, ...item })));
  return [
    missing.length > 0 && banner('warning', `Figures of ${missing.join(', ')} are missing. They are unknown, not zero.`),
    hintsCard(each(node => node.report.hints), members),
    repairCard(nodes),
    columns(compactionCard(nodes), backupsCard(each(node => node.backups), nodes)),
    card('Deleted keys that are not removed yet', table(each(node => node.report.reaping.waiting), {
      Member: memberCell,
      Keys: ({ keys }) => number(keys),
      Reason: ({ reason }) => prose(reason),
    }, { whenEmpty: 'The last sweeps found none.' })),
    purgeCard(at),
  ];
}

function hintsCard(hints, members) {
  const isReachable = name => members.some(({ member }) => member.name === name && member.reachable);
  return card('Hints', table(hints, {
    'Kept by': memberCell,
    For: hint => nodeName(hint.target),
    Remaining: hint => [`${count(hint.keys, 'key')}, ${bytes(hint.bytes)}`, note(`oldest ${duration(hint.oldestAge)}`)],
    Progress: hintProgress,
    State: ({ target }) => isReachable(target) ? badge('info', 'delivering') : [badge('warning', 'waits'), note('for its return')],
  }, { whenEmpty: 'No hints wait. A hint is a write that is kept for an unreachable owner.' }));
}

function hintProgress({ member, target, keys }) {
  const peak = Math.max(...state.samples.map(sample => sample.hints.get(`${member.name} ${target}`) ?? 0));
  return progress(peak - keys, peak, `${number(peak - keys)} below the recent peak of ${number(peak)}`);
}

const repairCard = nodes => card('Repair', table(nodes, {
  Member: memberCell,
  'On command': ({ report: { repair } }) => repair ? repairProgress(repair) : 'none since its start',
  Scheduled: ({ report: { antiEntropy } }) => [
    prose(antiEntropy.waitingFor || 'on schedule'),
    antiEntropy.exchanges.map(({ partition, peer, step, waitingFor }) =>
      note(`partition ${partition} with ${peer}: ${waitingFor || step}`)),
  ],
  Action: ({ member }) => memberAction('Repair', member),
}, { keyOf: ({ member }) => member.name }));

const repairProgress = ({ finishedAt, waitingFor, partitionsDone, partitions, differingKeys, damagedKeys }) => [
  prose(finishedAt ? `finished ${date(finishedAt)}` : waitingFor || 'running'),
  progress(partitionsDone, partitions, `${partitionsDone} of ${partitions} partitions, ${count(differingKeys, 'key')} differed`),
  damagedKeys > 0 && badge('error', count(damagedKeys, 'damaged key')),
];

const compactionCard = nodes => card('Compaction', table(nodes, {
  Member: memberCell,
  State: ({ compaction }) => [
    prose(compaction?.state ?? 'none: the store is in memory'),
    compaction?.percent !== undefined && progress(compaction.percent, 100, `${compaction.percent} %`),
  ],
  Freed: ({ compaction }) => compaction ? bytes(compaction.bytesFreed) : unknown,
}));

// A member that a backup has left out knows only an earlier one. Infinity if no member knows any.
const leastSeconds = (nodes, fact) => Math.min(...nodes.map(({ health }) => Number(health.store[fact])).filter(Number.isFinite));

function lastBackup(nodes) {
  const age = leastSeconds(nodes, 'backupAgeSeconds');
  return prose(Number.isFinite(age) ? `The last good backup began ${millis(1000 * age)} ago.` : 'No good backup is known.');
}

// The threshold of the alert AkkaKvBackupBehind.
const lagSecondsMax = 300;

function backupLag(nodes) {
  const lag = leastSeconds(nodes, 'backupLagSeconds');
  if (!Number.isFinite(lag)) return note("No continuous backup is known. Start one with 'akkakv backup follow --to DIRECTORY'.");
  const text = `The continuous backup is ${lag > 0 ? millis(1000 * lag) : 'less than a second'} behind.`;
  return lag > lagSecondsMax ? banner('warning', `${text} Read the log of 'akkakv backup follow'.`) : note(text);
}

const backupsCard = (backups, nodes) => card('Backups', lastBackup(nodes), backupLag(nodes), table(backups, {
  Member: memberCell,
  Progress: backup => progress(backup.bytesDone, backup.bytes, `${bytes(backup.bytesDone)} of ${bytes(backup.bytes)}`),
  State: backup =>
    [badge(backup.state === 'expired' ? 'warning' : 'info', backup.state), note(`last read by its client: ${date(backup.lastReadAt)}`)],
}, { whenEmpty: "No backup since the members started. Make one with 'akkakv backup create --to DIRECTORY'." }));
