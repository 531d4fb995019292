// Logins, permissions and the key explorer on one server with TLS, then in a program with a path prefix.
import assert from 'node:assert/strict';
import { audit, tour, views, violations } from './audit.mjs';
import { act, card, choose, confirm, jump, named, open, page, press, run, see, type } from './browser.mjs';
import { createCertificates, Node } from './nodes.mjs';

const password = 'correct-horse-ßattery';
const admin = { Authorization: `Basic ${Buffer.from(`admin:${password}`).toString('base64')}` };
const node = new Node(1, admin, { scheme: 'https' });
const settings = ['--Cluster:N=1', '--Cluster:R=1', '--Cluster:W=1', `--Security:AdminPassword=${password}`];
const stored = path => node.send('GET', `/kv${path}`);

async function logInWith(name, grants) {
  await node.json('POST', '/security', { action: 'set-role', name, grants });
  await node.json('POST', '/security', { action: 'set-user', name, roles: [name] });
  const { secret, token } = await node.json('POST', '/security', { action: 'create-token', name });
  await type('Token', secret);
  await press('Use token');
  await see(new RegExp(`Logged in as ${name}`), page.locator('header'));
  return token;
}

async function save(text) {
  await type('Value', text);
  await act('Save', /Saved/);
}

await run({
  async 'A wrong password or token is refused'() {
    createCertificates();
    node.start(['--node=node-1', node.member, '--certs=certs', ...settings]);
    await node.waitFor('/ready');
    await node.waitFor('/security');
    await open(node);
    await type('Token', 'wrong');
    await act('Use token', /The token is wrong/);
    await type('User', 'admin');
    await type('Password', 'wrong');
    await act('Log in', /credentials|password/);
    await audit('Login');
    await type('Password', password);
    await press('Log in');
    await see(/1 of 1/);
    return /401.*security\/login/;
  },

  async 'The audit finds a large text of 3.2:1'() {
    await page.locator('h1').evaluate(heading => { heading.style.color = '#888'; });
    assert.match((await violations()).join(), /^color-contrast/);
    await page.locator('h1').evaluate(heading => { heading.style.color = ''; });
  },

  async 'A pause closes the stream, and a theme survives a reload'() {
    const closed = page.waitForEvent('requestfailed', request => request.url().endsWith('/cluster/overview'));
    await press('Pause', 'checkbox');
    await closed;
    await choose('Theme', 'dark');
    await page.reload();
    await see(/1 of 1/);
    assert.equal(await page.evaluate(() => getComputedStyle(document.body).colorScheme), 'dark');
    await choose('Theme', 'system');
  },

  async 'Markup in keys and values is shown as text'() {
    const markup = `<img src=x onerror=alert(1)>/#?%41${'w'.repeat(200)}`;
    await node.send('PUT', `/kv/hostile?key=${encodeURIComponent(`${markup}\u202e`)}`, markup, 'text/html');
    await jump('Keys');
    await type('Bucket', 'hostile');
    await press('List keys');
    await press(`${markup}\\u{202e}`, 'link');
    assert.equal(await card('Values').locator('pre').innerText(), markup);
    assert.equal(await page.locator('main img').count(), 0);
    await audit('Hostile key');
    await type('Key or prefix', '..');
    await press('Open');
    await see(/has no value/);
    await save('dots');
    assert.equal((await stored('/hostile?key=..')).text, 'dots');
  },

  async 'A save keeps the bytes and the content type'() {
    const values = { '%00%ff': [0, 255, 13], lines: 'a\rb', windows: 'a\r\nb\n', mark: '\ufeffa', large: `${'x'.repeat(69)}\n`.repeat(1000) };
    for (const [key, value] of Object.entries(values)) {
      // The editor writes an unchanged value only to resolve a conflict.
      for (let copy = 0; copy < 2; copy++) await node.send('PUT', `/kv/raw?key=${key}`, Buffer.from(value), 'application/x-own');
      await jump('Keys', `/raw/${key}`);
      await act('Resolve with this value', /Saved/);
      await act('Save', /Nothing was changed/);
      const { bytes, headers } = await stored(`/raw?key=${key}`);
      assert.deepEqual([bytes, headers.get('Content-Type')], [Buffer.from(value), 'application/x-own']);
    }
  },

  async 'The editor stores no base64 as text, and no UTF-8 under another charset'() {
    await jump('Keys', '/raw/lines');
    await choose('Type', 'text');
    await act('Save', /does not convert/);
    await choose('Type', 'bytes');
    assert.equal((await stored('/raw/lines')).text, 'a\rb');
    await node.send('PUT', '/kv/raw?key=%20a%20b%20', 'cafe', 'text/csv; charset=iso-8859-1');
    await jump('Keys', '/raw/%20a%20b%20');
    await see(/raw \/ \\u\{20\}a b\\u\{20\}/);
    await save('café');
    assert.equal((await stored('/raw?key=%20a%20b%20')).headers.get('Content-Type'), 'text/csv; charset=utf-8');
  },

  async 'A merge with a permanent value is permanent, and an edit can replace a newer value'() {
    for (const ttl of ['?ttl=1h', '', '?ttl=2h']) await node.send('PUT', `/kv/demo/mixed${ttl}`, `value${ttl}`);
    await jump('Keys', '/demo/mixed');
    await type('Value', 'merged');
    await act('Resolve with this value', /Saved/);
    assert.equal((await stored('/demo/mixed')).headers.get('X-AkkaKv-Expires'), null);
    await type('Value', 'mine');
    await node.send('PUT', '/kv/demo/mixed?lww=true', 'theirs');
    await press('Read again');
    await act('Replace it with my edit', /Saved/);
    assert.equal((await stored('/demo/mixed')).text, 'mine');
  },

  async 'Typed values are written, shown and updated'() {
    const cases = [
      ['JSON', '{"id":9007199254740993}', '{"id":9007199254740993}'],
      ['set', 'milk\ntea', '{"$set":["milk","tea"]}'],
      ['list', 'b\na', '["b","a"]'],
      ['flag', 'true', '{"$flag":true}'],
      ['document', '{"visits":{"$counter":1}}', '{"visits":{"$counter":1}}'],
      ['counter', '9007199254740993', '{"$counter":9007199254740993}'],
    ];
    for (const [name, text, notation] of cases) {
      await jump('Keys', `/typed/${name}`);
      await choose('Type', name);
      await save(text);
      assert.equal((await stored(`/typed/${name}`)).text, notation);
      assert.deepEqual([await named('combobox', 'Type').inputValue(), await named('textbox', 'Value').inputValue()], [name, text]);
    }
    await type('By', '2');
    await act('Apply', /Updated/);
    await see(/9007199254740995/, card('Values'));
    await type('Value', 'many');
    await act('Save', /must be a whole number/);
    await type('Value', '9007199254740995');
  },

  async 'A time to live survives an edit, and can be changed and removed'() {
    for (const path of ['/typed/counter', '/demo/session', '/strong:names/ada']) {
      const expiry = async () => Date.parse((await stored(path)).headers.get('X-AkkaKv-Expires'));
      await jump('Keys', path);
      await type('Time to live', '1h');
      await save('1');
      await see(/expires/, card('Values'));
      const before = await expiry();
      await save('2');
      assert.equal(await expiry(), before);
      await type('Expire in', '7d');
      await act('Set expiry', /Updated/);
      assert.ok(await expiry() > before);
      await act('Remove expiry', /Updated/);
      assert.equal(await expiry(), NaN);
    }
  },

  async 'A strong key shows its value, its version and its owners'() {
    await jump('Keys', '/strong:names/grace');
    await see(/node-1 reachable A majority of the owners agrees that the key has no value/, card('Replicas'));
    await save('admiral');
    await see(/admiral/, card('Values'));
    const version = (await stored('/strong:names/grace')).headers.get('ETag').replaceAll('"', '');
    await see(new RegExp(`agrees on version ${version}\\..*only a vote`), card('Replicas'));
  },

  async 'A watch shows the write of another client, and an older edit does not replace it'() {
    await jump('Keys', '/demo/session');
    await type('Value', 'mine');
    await press('Show writes as they happen', 'checkbox');
    await see(/Watching/);
    await node.send('PUT', '/kv/demo/session?lww=true', 'theirs');
    await see(/theirs.*has changed since you began.* put /);
    await act('Save', /Nothing was saved/);
    await act('Save as a conflict', /Saved/);
    await see(/Conflict: 2(?=.*mine)(?=.*theirs)/, card('Values'));
    await press('Delete');
    await confirm('session');
    await see(/has no value/);
    assert.equal((await node.fetch('GET', '/kv/demo/session')).status, 404);
  },

  async 'A logout revokes its token'() {
    const secret = await page.evaluate(() => sessionStorage.getItem('akkakv.token'));
    await press('Log out');
    await card('With a token').waitFor();
    assert.equal((await fetch(`${node.url}/security/whoami`, { headers: { Authorization: `Bearer ${secret}` } })).status, 401);
    return /401/;
  },

  async 'Without rights each view names the missing permission'() {
    await logInWith('guest', ['read@typed/s']);
    const refusals = Object.fromEntries(views.map(view => [view, /guest lacks the permission operator/]));
    await tour('No rights', { ...refusals, Keys: /lacks the permission read/ }, { key: '/typed/list', audited: ['Overview'] });
    await jump('Keys');
    await see(/set set 2 items/, card('Your keys in typed that begin with s'));
    assert.doesNotMatch(await page.locator('main').innerText(), /No bucket has keys/);
    await press('set', 'link');
    await see(/milk tea/);
    await act('Remove tea', /lacks the permission write/);
    await act('Save', /lacks the permission write/);
    await act('Delete', /lacks the permission delete/);
    await press('Log out');
  },

  async 'An operator cannot change members, and a revoked token ends the view'() {
    const token = await logInWith('oncall', ['operator']);
    await jump('Members');
    await act('Drain node-1', /lacks the permission members/);
    await jump('Changes');
    await act('Stage and plan', /lacks the permission members/);
    await node.json('POST', '/security', { action: 'revoke-token', name: token.id });
    await card('With a token').waitFor();
    return /401.*cluster\/overview/;
  },

  async 'A program serves all views and actions below its prefix'() {
    const program = new Node(2, admin, { prefix: '/akkakv' });
    program.startProgram([...settings, '--Security:Authentication=true'], new Node(3).endpoint);
    await program.waitFor('/ready');
    await program.waitFor('/security');
    assert.equal((await program.json('GET', '/cluster/overview')).members[0].member.httpEndpoint, program.url);
    await open(program);
    await type('User', 'admin');
    await type('Password', password);
    await press('Log in');
    await see(/1 of 1/);
    await jump('Keys', '/demo/a%2Fb');
    await press('Show writes as they happen', 'checkbox');
    await see(/Watching/);
    await save('embedded');
    await see(/ put /, card('Watch'));
    assert.equal((await program.send('GET', '/kv/demo?key=a/b')).text, 'embedded');
    await jump('Members');
    for (const action of ['Drain', 'Resume', 'Repair']) {
      await press(`${action} node-2`);
      await confirm('node-2');
    }
    await tour('Program', {
      Overview: /1 of 1/,
      Keys: /node-2 reachable/,
      Members: /node-2 .*ready/,
      Ring: /Moving 0/,
      Changes: /Add a node If the nodes are embedded/,
      Maintenance: /node-2 finished/,
      Traffic: /Large keys/,
      Ids: /node-2 \d/,
      Akka: /akka\.tcp:\/\/program/,
      Events: /1030 Drained/,
    }, { key: '/strong:names/ada', audited: [] });
    await press('Log out');
    await card('With a token').waitFor();
    return /401/;
  },
});
