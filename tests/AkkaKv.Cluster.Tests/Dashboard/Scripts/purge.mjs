// A purge from the dashboard, by keyboard. What the page reports is compared with the bytes of the members' files.
import assert from 'node:assert/strict';
import { audit } from './audit.mjs';
import { card, go, named, open, page, press, record, run, see } from './browser.mjs';
import { filesWith, Node, until } from './nodes.mjs';

const nodes = [1, 2, 3].map(number => new Node(number));
const [first, , last] = nodes;
const outcome = () => named('status', 'Outcome of the purge');
const reaches = async count => (await first.json('GET', '/cluster/members')).members.filter(member => member.reachable).length === count;

async function purge() {
  await press('Purge now');
  await see(/rewrites its files/, page.locator('dialog'));
  await audit('The question before a purge');
  await press('Purge');
  await see(/The purge runs/, outcome());
}

await run({
  async 'Before the first purge no member counts as clean'() {
    for (const node of nodes) node.start([`--node=${node.name}`, ...nodes.map(({ member }) => member)]);
    await Promise.all(nodes.map(node => node.waitFor('/ready')));
    await first.send('PUT', '/kv/people/ann?w=3', 'marked-address');
    await first.send('PUT', '/kv/people/bob?w=3', 'kept-address');
    await open(first);
    await go('Maintenance');
    await see(/node-1 not purged yet.*node-3 not purged yet/, card('Purge'));
  },

  async 'With a member down the purge names what remains'() {
    await last.kill();
    await until('node-3 is unreachable', () => reaches(2));
    await first.send('DELETE', '/kv/people/ann');
    await purge();
    await see(/Deleted values may remain/, outcome());
    await see(/node-3 incomplete It is unreachable, so its files keep deleted values/, card('Purge'));
    await audit('An incomplete purge', 'dark');
    await record('An incomplete purge');
    assert.deepEqual(filesWith('marked-address').filter(file => !file.includes('node-3')), []);
    assert.notDeepEqual(filesWith('marked-address'), []);
  },

  async 'At the width of a phone a purge shows its progress, and leaves no file with the deleted value'() {
    last.start();
    await last.waitFor('/ready');
    await until('node-3 is back', () => reaches(3));
    await page.setViewportSize({ width: 320, height: 640 });
    await press('Purge now');
    await press('Purge');
    await see(/node-1 [a-z ]+ \d+ %/, card('Purge'));
    await see(/All members are clean/, outcome());
    await record('A purge at the width of a phone');
    await audit('A clean purge');
    assert.deepEqual(filesWith('marked-address'), []);
    assert.ok(filesWith('kept-address').length >= nodes.length);
  },

  async 'Another visit shows the latest purge of each member'() {
    await page.reload();
    await see(/node-1 clean ended .* nothing.*node-3 clean ended/, card('Purge'));
    await see(/All members are clean/, outcome());
  },

  async 'A later purge of another client shows, with the frozen member that has missed it'() {
    last.process.kill('SIGSTOP');
    await until('node-3 is unreachable', () => reaches(2));
    await first.send('DELETE', '/kv/people/bob');
    const { id } = await first.json('POST', '/cluster/purge');
    await until('the purge has failed', async () => (await first.json('GET', `/cluster/purge/${id}`)).state === 'incomplete');
    last.process.kill('SIGCONT');
    await see(/Deleted values may remain.*node-3 incomplete It has missed the latest purge/, card('Purge'));
    await page.reload();
    await see(/Deleted values may remain.*node-3 incomplete It has missed the latest purge/, card('Purge'));
    assert.ok(filesWith('kept-address').some(file => file.includes('node-3')));
  },
});
