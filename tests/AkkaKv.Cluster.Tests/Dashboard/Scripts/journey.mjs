// A newcomer's first hour on three nodes, with a tour of all views in each situation.
import assert from 'node:assert/strict';
import { audit, tour } from './audit.mjs';
import { act, card, choose, confirm, go, named, open, page, press, readUntil, record, run, see, type } from './browser.mjs';
import { Node } from './nodes.mjs';

const [first, second, third, fourth] = [1, 2, 3, 4].map(number => new Node(number));
const key = '/demo/greeting';

// This load only fills the charts, so a failed read does not matter.
async function withReads(step) {
  const repeat = (path, millis) => setInterval(() => second.fetch('GET', path).catch(() => {}), millis);
  const timers = [repeat(`/kv${key}`, 50), repeat('/kv/photos/harbour', 1000)];
  await step().finally(() => timers.forEach(clearInterval));
}

await run({
  async 'A new cluster is well, and its views are empty'() {
    const founders = [first, second, third];
    for (const node of founders) node.start([`--node=${node.name}`, ...founders.map(({ member }) => member)]);
    for (const node of founders) await node.waitFor('/ready');
    await open(first);
    await see(/All is well.*no keys yet.*3 of 3/);
    await record('1. Open the dashboard');
    await tour('Empty', {
      Overview: /Keys 0 0 with their copies Dead keys 0 Internal records \d/,
      Keys: /Open any key/,
      Members: /(\d ready .* 0 keys.*){3}/,
      Ring: /Moving 0 Under-replicated 0/,
      Changes: /No change is staged/,
      Maintenance: /No hints wait.*none since its start.*No backup/,
      Traffic: /No requests.*None seen yet/,
      Ids: /Issued since the start 0/,
      Akka: /akka\.tcp/,
      Events: /1001 Started/,
    }, { audited: ['Overview'] });
  },

  async 'Put a key, make a conflict and resolve it'() {
    await go('Overview');
    await press('Put a first key', 'link');
    await type('Value', 'hello');
    await act('Save', /Saved/);
    await see(/hello/, card('Values'));
    await record('2. Put a key');

    await type('Value', 'bonjour');
    await act('Save as a conflict', /Saved/);
    await see(/Conflict: 2 concurrent values/);
    assert.equal((await second.fetch('GET', `/kv${key}`)).status, 300);
    const { partition, owners } = await first.json('GET', `/kv${key}/placement`);
    await named('img', `Partition ${partition} belongs to ${owners.map(owner => owner.name).join(', ')}`).waitFor();
    await readUntil(/(node-\d current \S+-\d+ \S+-\d+ ){3}/);
    await record('3. Make a conflict');
    await audit('Conflict');

    const chosen = await card('Values').locator('pre').last().innerText();
    await press('Choose value 2');
    await act('Resolve with this value', /Saved/);
    assert.equal((await third.send('GET', `/kv${key}`)).text, chosen);
    await record('4. Resolve it');
  },

  async 'The views show the data and the load of all members'() {
    await second.json('POST', '/batch/put', Array.from({ length: 99 }, (_, index) => ({ bucket: 'cart', key: `${index}`, value: 'tea' })));
    await third.send('PUT', '/kv/photos/harbour', 'x'.repeat(300 * 1024));
    await second.waitFor('/ids/snowflake?count=7');
    const { id } = await second.json('POST', '/cluster/checkpoints');
    await withReads(() => tour('Data', {
      Overview: /Requests a second [1-9].*Keys 101 303 with their copies/,
      Keys: /(node-\d current.*){3}/,
      Members: /101 keys.*\d dead, \d+ internal.*Suspicion.*node-2 \d.*Gossip.*node-3 \d/,
      Ring: /(node-\d 2\d 4\d 100 % ){3}/,
      Changes: /akkakv-server --node node-4/,
      Maintenance: /Backups.*node-2 0 B of/,
      Traffic: /Operations.*http get [1-9].*Hot keys.*greeting demo.*Large keys.*harbour photos 300 KiB/,
      Ids: /Issued since the start 7 .* years.*node-2 \d+ 7 .* left/,
      Akka: /(akka\.tcp\S+ up.*){3}Shards Member/,
      Events: /node-3 information/,
    }, { key }));
    await second.fetch('DELETE', `/cluster/checkpoints/${id}`);
    await type('Filter', 'no such text');
    await see(/No event matches/);
    await type('Filter', '');
  },

  async 'A drain needs the name of its member'() {
    await go('Members');
    await press('Drain node-2');
    await type('Type node-2 to confirm', 'node-1');
    await page.keyboard.press('Enter');
    await audit('Confirmation');
    await press('Cancel');
    await page.locator('dialog').waitFor({ state: 'detached' });
    await second.waitFor('/ready');

    await press('Drain node-2');
    await confirm('node-2');
    await second.waitFor('/ready', 503);
    await see(/draining/);
    assert.equal(await page.locator(':focus').getAttribute('aria-label'), 'Resume node-2');
    await press('Resume node-2');
    await confirm('node-2');
    await second.waitFor('/ready');
  },

  async 'A dead node shows in every view'() {
    await go('Overview');
    await third.kill();
    await see(/node-3/, card('Problems'));
    await first.send('PUT', '/kv/cart/late', 'milk');
    await see(/2 of 3.*Hints waiting [1-9]/);
    await record('5. Kill a node');
    await tour('Dead node', {
      Overview: /(Error|Warning).*node-3.*Members reachable/,
      Keys: /node-3 unreachable/,
      Members: /node-3 \S+ unreachable/,
      Ring: /Under-replicated 64.*node-3 \(unreachable\)/,
      Changes: /No change is staged/,
      Maintenance: /Figures of node-3 are missing.*node-1 node-3 .*waits for its return/,
      Traffic: /Large keys/,
      Ids: /node-3 \d+ –/,
      Akka: /Shards(?!.*node-3)/,
      Events: /node-3.*1102 PeerUnreachable/,
    }, { key, theme: 'dark' });
  },

  async 'The node returns, and is repaired'() {
    third.start();
    await go('Overview');
    await see(/All is well.*3 of 3.*Hints waiting 0/);
    await record('6. Bring it back');
    await go('Members');
    await press('Repair node-3');
    await confirm('node-3');
    await go('Maintenance');
    await see(/node-3 finished .* 64 of 64 partitions/, card('Repair'));
  },

  async 'A change is staged and unstaged'() {
    await go('Changes');
    await choose('Change', 'zone');
    await choose('Member', 'node-2');
    await type('Zone', 'west');
    await press('Stage and plan');
    await see(/node-2 gets the zone west/, card('Staged changes'));
    await press('Unstage node-2');
    await see(/No change is staged/);
  },

  async 'Staged datacenters are named, also in the command for a new node'() {
    await first.json('POST', '/cluster/changes', { kind: 'replicas', node: '*', datacenters: 'east=2,north=1' });
    await type('Datacenter', 'north');
    await press('Stage and plan');
    await see(/The replicas become east=2,north=1/, card('Staged changes'));
    await see(/node-2 gets the zone west, in the datacenter north/, card('Staged changes'));
    await see(/,datacenter=north/, card('Add a node'));
    await press('Unstage node-2');
    await press('Unstage *');
    await see(/No change is staged/);
    await type('Datacenter', '');
  },

  async 'A change that waits for an absent node shows in every view, and is aborted'() {
    await choose('Change', 'join');
    await type('New name', 'spare');
    await type('Peer address', new Node(5).endpoint);
    await type('Zone', '');
    await press('Stage and plan');
    await see(/spare joins/, card('Staged changes'));
    const { partitionsMoved } = await first.json('GET', '/cluster/plan');
    await press('Commit');
    await confirm('akkakv');
    await tour('Change', {
      Overview: /Review the change.*3 of 4/,
      Keys: /node-1 current/,
      Members: /spare \S+ unreachable/,
      Ring: new RegExp(`Moving ${partitionsMoved} `),
      Changes: /Running change.*The change waits.*spare.*Before.*After.*\d moving/,
      Maintenance: /Figures of spare are missing/,
      Traffic: /Large keys/,
      Ids: /node-1 \d/,
      Akka: /akka\.tcp/,
      Events: /node-1 information A change is committed \(spare joins\)/,
    }, { key, audited: ['Changes'] });
    await go('Changes');
    await press('Abort');
    await press('spare will never respond: do not wait for it', 'checkbox');
    await confirm('akkakv');
    await see(/The change was aborted.*No change is staged/);
    assert.equal((await first.json('GET', '/cluster/changes')).members.length, 3);
  },

  async 'The command on the page grows the cluster'() {
    fourth.start((await card('Add a node').locator('pre').innerText()).split(/[\s\\]+/).slice(1));
    await go('Overview');
    await press('Review the change of members', 'link');
    await see(/node-4 joins.*moves (\d+) partition replicas.*Before.*node-1 64 .*After.*node-4 \1 /);
    await record('7. Plan a fourth node');
    await audit('Plan', 'dark');
    await fourth.waitFor('/alive');
    await page.evaluate(() => new MutationObserver(() => { window.hasWarned ||= document.body.textContent.includes('The change waits'); })
      .observe(document.body, { childList: true, subtree: true }));
    await press('Commit');
    await confirm('akkakv');
    await see(/The change has ended. Members: node-1, node-2, node-3, node-4.*No change is staged/);
    assert.equal(await page.evaluate(() => window.hasWarned), false);
    await go('Overview');
    await see(/All is well.*4 of 4/);
    await record('8. Four nodes');
    await go('Events');
    await see(/Members: node-1, node-2, node-3, node-4.*write-new.*write-both-read-new.*committed \(node-4 joins\).*aborted \(spare/);
    await go('Ring');
    await type('Partition', '5');
    await see(new RegExp((await fourth.json('GET', '/cluster/ring')).owners[5].join(' ')), card('One partition'));
  },

  async 'Twelve members have twelve colours'() {
    for (let number = 5; number <= 12; number++) {
      const endpoint = new Node(5).endpoint.replace('127.0.0.1', `127.0.0.${number}`);
      const member = { name: `later-${number}`, endpoint, http: '', zone: '', weight: 1 };
      await first.json('POST', '/cluster/changes', { kind: 'join', node: member.name, member });
    }
    await go('Changes');
    await see(/later-12/, card('After'));
    const colours = await card('After').locator('.name .swatch').evaluateAll(all => all.map(one => getComputedStyle(one).backgroundColor));
    assert.equal(new Set(colours).size, 12);
    await first.json('POST', '/cluster/abort', {});
  },

  async 'A node that has left says so, and nothing about the others'() {
    await first.json('POST', '/cluster/changes', { kind: 'leave', node: fourth.name });
    await first.json('POST', '/cluster/commit', { epoch: (await first.json('GET', '/cluster/plan')).epoch });
    await see(/The change has ended. Members: node-1, node-2, node-3\./);
    await open(fourth);
    await see(/node-4 is not a member.*node-4 left the cluster.*Open the dashboard of node-1 node-2 node-3/);
    assert.doesNotMatch(await page.locator('main').innerText(), /unreachable/);
    await open(first);
    await see(/All is well.*3 of 3/);
    return /503.*buckets/;
  },

  async 'The page reports the loss of its own node, and reconnects'() {
    await first.kill();
    await see(/not live.*node-1 does not respond.*Its figures are from/);
    await see(/node-1 \S+ unreachable.*node-2 \S+ unknown/, card('Members'));
    assert.equal(await named('link', 'node-2').getAttribute('href'), `${second.url}/ui/`);
    first.start();
    await see(/\d live/);
    return /Failed to load resource.*(cluster\/(overview|history)|buckets)/;
  },
});
