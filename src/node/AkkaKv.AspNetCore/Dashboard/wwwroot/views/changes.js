import { h } from '../core/dom.js';
import { bytes, count, date, number, percent } from '../core/format.js';
import { call } from '../core/http.js';
import { refusal } from '../core/session.js';
import { state } from '../core/state.js';
import { confirmByName } from '../parts/confirm.js';
import { button, checkbox } from '../parts/controls.js';
import { badge, banner, card, columns, empty, nodeName, note, progress, prose, row, table } from '../parts/layout.js';
import { ringPicture } from '../parts/ring.js';
import { describeChange, joinCard, stageCard } from './staging.js';

const phases = {
  'write-both-read-old': 'New owners fetch the data',
  'write-both-read-new': 'Reads move to the new owners',
  'write-new': 'Old owners remove their copies',
  settled: 'Done',
};

const stallMillis = 15_000;

export function changesView(overview) {
  const { changes, ring, plan } = overview;
  const isRunning = changes.phase !== 'settled';
  return [
    !isRunning && changes.staged.length === 0 && lastChange(overview),
    isRunning ? runningCard(overview) : stagedCard(overview),
    ring.next && columns(
      card('Before', ringPicture({ owners: ring.owners }), plan && loadTable(plan.before)),
      card('After', ringPicture({ owners: ring.next, moving: ring.moving }), plan && loadTable(plan.after))),
    plan && card('Moves', table(plan.moves, {
      From: move => move.from ? nodeName(move.from) : 'no living owner',
      To: move => nodeName(move.to),
      Partitions: move => number(move.partitions),
    }, { whenEmpty: 'No data moves.' })),
    !isRunning && columns(joinCard(overview), stageCard(overview)),
  ];
}

// The log of the serving node agrees with the state that the same node reports.
function lastChange({ events, node }) {
  const last = events.find(event => event.node === node && event.name === 'TopologyChanged');
  return last && banner('info', last.text, note(`Logged by ${node}, ${date(last.at)}.`));
}

const loadTable = loads => table(loads, {
  Member: load => nodeName(load.node),
  Partitions: load => number(load.replicas),
  'Of its fair share': load => percent(load.share),
});

const planSummary = plan => [
  h('p', `A commit moves ${count(plan.partitionsMoved, 'partition replica')}. The cluster serves meanwhile.`),
  plan.warnings.map(warning => banner('warning', warning)),
];

function stagedCard(overview) {
  const { changes: { staged }, plan, cluster } = overview;
  if (staged.length === 0) return card('Staged changes', empty('No change is staged or running. Nothing moves before you commit.'));
  const unstage = async node => (await call('DELETE', 'cluster/changes', { json: { node } })).detail;
  return card('Staged changes',
    table(staged, {
      Change: change => prose(describeChange(change)),
      Action: ({ node }) => button('Unstage', () => unstage(node), { label: `Unstage ${node}`, refusal: refusal('members') }),
    }, { keyOf: change => `${change.kind} ${change.node}` }),
    plan ? planSummary(plan) : banner('warning', 'These changes have no plan yet. Commit shows the reason.'),
    row(button('Commit', () => commit(cluster), { style: 'primary', refusal: refusal('members') }), abortButton(overview)));
}

// The epoch is that of the plan in the dialog, so the node refuses the commit if another operator has changed the plan since.
async function commit(name) {
  const view = location.href;
  const plan = await call('GET', 'cluster/plan');
  const content = () => [h('ul', plan.staged.map(change => h('li', describeChange(change)))), planSummary(plan)];
  return await confirmByName({ title: 'Commit the plan', name, content, view })
    && (await call('POST', 'cluster/commit', { json: { epoch: plan.epoch } })).detail;
}

// The node also names the members that simply work.
function isStalled({ members }) {
  const { at, changeProgress } = state.samples.at(-1);
  const since = state.samples[state.samples.findLastIndex(sample => sample.changeProgress !== changeProgress) + 1];
  return members.some(({ member }) => !member.reachable) || at - since.at > stallMillis;
}

function runningCard(overview) {
  const { phase, takenBack, waiting, progress: reports, epoch } = overview.changes;
  const current = Object.keys(phases).indexOf(phase);
  const isDone = report => report.done && report.epoch === epoch;
  return card(takenBack ? 'Reverting the change' : 'Running change',
    h('ol.steps', Object.entries(phases).map(([name, text], index) =>
      h(index <= current ? 'li.info' : 'li', { 'aria-current': index === current && 'step' }, text, h('small', name)))),
    waiting && (isStalled(overview) ? banner('warning', 'The change waits.', prose(waiting)) : note(waiting)),
    table(reports, {
      Member: report => nodeName(report.node),
      Progress: ({ partitionsDone, partitions }) => progress(partitionsDone, partitions, `${partitionsDone} of ${partitions} partitions`),
      Received: report => `${count(report.keysMoved, 'key')}, ${bytes(report.bytesMoved)} at ${bytes(report.bytesPerSecond)}/s`,
      State: report => isDone(report) ? badge('good', 'done') : report.waiting ? prose(report.waiting) : badge('info', 'working'),
    }, { whenEmpty: 'No member has reported yet.' }),
    row(abortButton(overview)));
}

const contentOf = ({ staged, next }) =>
  JSON.stringify([staged.map(describeChange), next?.map(({ name, endpoint, zone, weight }) => [name, endpoint, zone, weight])]);

function abortButton({ cluster, changes }) {
  const joining = (changes.next ?? []).filter(({ name }) => !changes.members.some(member => member.name === name));
  async function abort() {
    const choices = joining.map(({ name }) => ({ name, isDead: false }));
    const content = () => [
      h('p', changes.phase === 'settled' ? 'All staged changes are removed.' : 'The partitions return to their old owners.'),
      choices.map(choice => checkbox(`${choice.name} will never respond: do not wait for it`, choice, 'isDead')),
    ];
    if (!await confirmByName({ title: 'Abort the change', name: cluster, content })) return undefined;
    if (contentOf(await call('GET', 'cluster/changes')) !== contentOf(changes))
      throw new Error('Another operator has changed or committed the plan meanwhile, so nothing was aborted. Review it first.');
    const dead = choices.filter(choice => choice.isDead).map(choice => choice.name);
    return (await call('POST', 'cluster/abort', { json: { dead } })).detail;
  }

  return button('Abort', abort, { style: 'danger', refusal: refusal('members') });
}
