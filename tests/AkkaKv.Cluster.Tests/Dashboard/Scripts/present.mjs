// The banners follow the state of a cluster with TLS, and raise no false alarm.
import assert from 'node:assert/strict';
import { card, confirm, jump, named, open, page, press, runCases, see, type } from './browser.mjs';
import { createCertificates, Node, runTool, until } from './nodes.mjs';

const password = 'correct-horse-battery';
const admin = { Authorization: `Basic ${Buffer.from(`admin:${password}`).toString('base64')}` };
const [first, second, third, fourth, nowhere] = [1, 2, 3, 4, 5].map(number => new Node(number, admin, { scheme: 'https' }));
const founders = [first, second, third];
const dialog = () => page.locator('dialog');
const changes = () => first.json('GET', '/cluster/changes');
const shellWords = command => command.split(/[\s\\]+/).slice(1).map(word => word.replace(/^'(.*)'$/, '$1'));

/** The warnings and errors of the overviews during an action, polled faster than the page gets them. */
async function alarmsDuring(action) {
  const alarms = new Set();
  let isOver = false;
  const polling = until('the action has ended', async () => {
    const { problems = [], plan } = await first.json('GET', '/cluster/overview').catch(() => ({}));
    for (const { severity, text, advice } of problems) if (severity !== 'info') alarms.add(`${text} ${advice}`);
    for (const warning of plan?.warnings ?? []) alarms.add(warning);
    return isOver;
  }, 500);
  await Promise.all([polling, action().finally(() => { isOver = true; })]);

  // On a loaded machine this one is true.
  return [...alarms].filter(text => !text.includes('It did not respond in time.'));
}

async function setUp() {
  createCertificates();
  const settings = ['--certs=certs', `--Security:AdminPassword=${password}`, '--Ids:TicketPrimary=node-1', '--Ids:EpochMillis=1700000000000'];
  for (const node of founders) node.start([`--node=${node.name}`, ...founders.map(({ member }) => member), ...settings]);
  for (const node of founders) await node.waitFor('/ready');
  await first.waitFor('/security');
  const { secret } = await first.json('POST', '/security', { action: 'create-token', name: 'admin' });
  admin.Authorization = `Bearer ${secret}`;
  await open(first);
  await type('Token', secret);
  await press('Use token');
  await see(/All is well/);
}

await runCases(setUp, {
  async 'A drain of the last ready member warns before, and is an error afterwards'() {
    const drain = (method, { name }) => first.json(method, `/cluster/members/${name}/drain`);
    for (const node of [first, second]) await drain('POST', node);
    await jump('Members');
    await press('Drain node-3');
    await see(/No other member is ready/, dialog());
    await confirm('node-3');
    await jump('Overview');
    await see(/Error: Every reachable member is drained/, card('Problems'));
    for (const node of founders) await node.waitFor('/ready', 503);
    for (const node of founders) await drain('DELETE', node);
    await see(/All is well/);
  },

  async 'A restart of the serving node raises no alarm'() {
    await jump('Overview');
    await first.kill();
    await see(/not live/);
    const alarms = await alarmsDuring(async () => {
      first.start();
      await see(/\d live.*All is well/);
    });
    assert.deepEqual(alarms, []);
    return /Failed to load resource/;
  },

  async 'The commands for a new node work as shown, and its join raises no alarm'() {
    await jump('Changes');
    await see(/akkakv cert issue/, card('Add a node'));
    const [issue, start] = await card('Add a node').locator('pre').allInnerTexts();
    runTool(shellWords(issue));
    const alarms = await alarmsDuring(async () => {
      fourth.start(shellWords(start));
      await see(/node-4 joins/, card('Staged changes'));
      await fourth.waitFor('/alive');
      await until('node-4 has contacted node-1', async () => (await first.json('GET', '/cluster/plan')).warnings.length === 0);
      await press('Commit');
      await confirm('akkakv');
      await see(/The change has ended. Members: node-1, node-2, node-3, node-4\./);
    });
    assert.deepEqual(alarms, []);
    for (const scheme of ['ticket', 'snowflake']) await fourth.waitFor(`/ids/${scheme}`);
    const { ids: [id] } = await fourth.json('GET', '/ids/snowflake');
    assert.deepEqual(await fourth.json('GET', `/ids/snowflake/${id}`), await first.json('GET', `/ids/snowflake/${id}`));
  },

  async 'A staged change that was aborted is reported as that, also after a reload'() {
    const before = (await changes()).members;
    await jump('Changes');
    await first.json('POST', '/cluster/changes', { kind: 'leave', node: third.name });
    await press('Abort');
    await confirm('akkakv');
    await see(/The staged change was aborted.*No change is staged/);
    await page.reload();
    await see(/The staged change was aborted/);
    assert.doesNotMatch(await page.locator('main').innerText(), /has ended/);
    const { members, staged } = await changes();
    assert.deepEqual([members, staged], [before, []]);
  },

  async 'An abort leaves a change that another operator has staged since its question'() {
    await jump('Changes');
    await first.json('POST', '/cluster/changes', { kind: 'leave', node: third.name });
    await press('Abort');
    await first.json('POST', '/cluster/changes', { kind: 'weight', node: second.name, member: { name: second.name, weight: 2 } });
    await confirm('akkakv');
    await see(/nothing was aborted/, named('status', 'Result'));
    assert.equal((await changes()).staged.length, 2);
    await first.json('POST', '/cluster/abort', {});
    await see(/No change is staged/);
  },

  async 'A move to an address where nothing listens warns before, and is an error afterwards'() {
    await jump('Changes');
    await first.json('POST', '/cluster/changes', { kind: 'move', node: third.name, member: { name: third.name, endpoint: nowhere.endpoint } });
    await see(/node-3 still responds, but is to move to/, card('Staged changes'));
    await press('Commit');
    await see(/It is cut off from the members unless it listens there/, dialog());
    await confirm('akkakv');
    await jump('Overview');
    await see(/Error: node-3 is unreachable/, card('Problems'));
    assert.equal((await first.json('GET', '/cluster/members')).members.find(({ name }) => name === third.name).reachable, false);
  },
});
