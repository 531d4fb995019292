// The card of the backups, beside a real follower.
import assert from 'node:assert/strict';
import { audit } from './audit.mjs';
import { card, go, open, record, run, see } from './browser.mjs';
import { Node, until } from './nodes.mjs';

const [first, second, third, follower] = [1, 2, 3, 4].map(number => new Node(number));
const members = [first, second, third];
const follow = () => follower.startTool(['backup', 'follow', '--to=backups', '--interval=200ms', `--endpoint=${first.url}`]);
const storedLag = async () => Number((await first.json('GET', '/ready')).store.backupLagSeconds);
const report = (nodes, ageMillis) =>
  first.json('POST', '/cluster/backup', { action: 'confirm-instant', members: nodes.map(({ name }) => name), ageMillis });

await run({
  async 'Without a follower the card says how to start one'() {
    for (const node of members) node.start([`--node=${node.name}`, ...members.map(({ member }) => member)]);
    for (const node of members) await node.waitFor('/ready');
    await open(first);
    await go('Maintenance');
    await see(/No continuous backup is known.*akkakv backup follow/, card('Backups'));
  },

  async 'A running follower is hardly behind'() {
    follow();
    await see(/The last good backup began.*The continuous backup is less than a second behind/, card('Backups'));
    await record('A follower runs');
  },

  async 'The lag of a killed follower grows as on the nodes'() {
    await follower.kill();
    await until('the lag has grown', async () => await storedLag() >= 3);
    await see(/The continuous backup is ([3-9]|\d\d)(\.\d)? s behind/, card('Backups'));
    const [, shown] = /continuous backup is (\d+)/.exec(await card('Backups').innerText());
    assert.ok(Number(shown) <= await storedLag());
  },

  async 'A long lag is a warning, unless another member has a later instant'() {
    await report(members, 7_200_000);
    await see(/The continuous backup is 2 h.* behind\. Read the log/, card('Backups'));
    await audit('Backup behind');
    await report([second], 0);
    await see(/The continuous backup is [^.]*(\.\d)? (s|second) behind\.(?! Read)/, card('Backups'));
  },
});
