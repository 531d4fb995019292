import { h } from '../core/dom.js';
import { call } from '../core/http.js';
import { refusal } from '../core/session.js';
import { confirmByName } from '../parts/confirm.js';
import { checkbox, fields, form, input, select, submit } from '../parts/controls.js';
import { card, note, row } from '../parts/layout.js';

const newMember = ['name', 'endpoint', 'http', 'datacenter', 'zone', 'weight'];
const kinds = {
  leave: { parts: ['node', 'dead'], describe: () => 'leaves' },
  join: { parts: newMember, describe: member => `joins at ${member.endpoint}` },
  replace: { parts: ['node', ...newMember, 'dead'], describe: member => `is replaced by ${member.name}` },
  weight: { parts: ['node', 'weight'], describe: member => `gets the weight ${member.weight}` },
  zone: { parts: ['node', 'datacenter', 'zone'], describe: member => member.zone ? `gets the zone ${member.zone}` : 'gets no zone' },
  move: { parts: ['node', 'endpoint', 'http'], describe: member => `moves to ${member.endpoint}` },
};

const draft = { kind: 'leave', node: '', name: '', endpoint: '', http: '', datacenter: '', zone: '', weight: '1', dead: false };
const has = part => kinds[draft.kind].parts.includes(part);

export function describeChange({ kind, node, member, dead, n, datacenters }) {
  if (kind === 'replicas') return datacenters ? `The replicas become ${datacenters}` : `N becomes ${n}`;
  const place = member?.datacenter && kinds[kind].parts.includes('datacenter') ? `, in the datacenter ${member.datacenter}` : '';
  return `${node}${dead ? ' is dead and' : ''} ${kinds[kind].describe(member)}${place}`;
}

export function stageCard({ changes }) {
  const names = changes.members.map(member => member.name);
  if (!names.includes(draft.node)) draft.node = names.at(-1);
  return card('Stage a change', form(stage,
    fields(
      select('Change', draft, 'kind', Object.keys(kinds)),
      has('node') && select('Member', draft, 'node', names),
      has('name') && input('New name', draft, 'name', { required: true }),
      has('endpoint') && input('Peer address', draft, 'endpoint', { required: true, placeholder: 'host:port' }),
      has('http') && input('URL for clients', draft, 'http', { type: 'url' }),
      has('datacenter') && input('Datacenter', draft, 'datacenter'),
      has('zone') && input('Zone', draft, 'zone'),
      has('weight') && input('Weight', draft, 'weight', { required: true, inputmode: 'decimal', pattern: '\\d+(\\.\\d+)?' })),
    has('dead') && checkbox('The member is dead and will never return', draft, 'dead'),
    row(submit('Stage and plan', refusal('members')))));
}

async function stage() {
  const { name, node = name, dead = false, weight = 1, endpoint = '', http = '', datacenter, zone = '' } =
    Object.fromEntries(kinds[draft.kind].parts.map(part => [part, draft[part]]));
  const member = draft.kind === 'leave' ? undefined
    : { name: name ?? node, endpoint, http, datacenter: datacenter || undefined, zone, weight: Number(weight) };
  const content = () => 'After the commit nothing is fetched from this member. Writes that only it holds are lost.';
  if (dead && !await confirmByName({ title: `Declare ${node} dead`, name: node, content })) return undefined;
  const { detail } = await call('POST', 'cluster/changes', { json: { kind: draft.kind, node, member, dead } });
  draft.dead = false;
  return detail;
}

const quoted = text => /^[\w@%+=:,./-]+$/.test(text) ? text : `'${text.replaceAll("'", "'\\''")}'`;

export function joinCard({ join: { flags = [], secrets = [], certificates } = {}, changes: { members, staged } }) {
  // A server joins only at a URL without a path. The path of this page may come from a proxy.
  const seed = [new URL('..', location).href, ...members.map(member => member.http)].find(url => /^https?:\/\/[^/]+\/?$/.test(url));
  const inProgram = 'If the nodes are embedded in your program, start another instance with Akka:Join. Then commit its join here.';
  if (!seed) return card('Add a node', h('p', inProgram));
  const taken = [...members, ...staged.flatMap(change => change.member ?? [])];
  let index = members.length + 1;
  while (taken.some(member => member.name === `node-${index}`)) index++;
  const isLocal = members.every(member => member.endpoint.startsWith('127.'));
  const portAfter = part => 1 + Math.max(7000, ...taken.map(member => Number(/:(\d+)\/?$/.exec(member[part])?.[1] ?? 0)));
  const [peer, http] = isLocal ? ['endpoint', 'http'].map(part => `127.0.0.1:${portAfter(part)}`) : ['HOST:7101', 'HOST:7001'];
  const { protocol } = new URL(seed);
  const datacenter = taken.findLast(member => member.datacenter)?.datacenter;
  const certs = protocol === 'https:' && quoted(isLocal && certificates ? certificates : 'certs');
  const command = [
    `akkakv-server --node node-${index}`,
    `--member name=node-${index},endpoint=${peer},http=${protocol}//${http}${datacenter ? `,datacenter=${datacenter}` : ''}`,
    `--join ${quoted(seed)}`,
    certs ? `--certs ${certs}` : !isLocal && '--insecure',
    !isLocal && '--Node:PeerListen=0.0.0.0:7101 --Node:HttpListen=0.0.0.0:7001',
    ...flags.map(quoted),
    ...secrets.map(name => `--${name}=file:PATH`),
  ];
  return card('Add a node',
    certs && [
      h('p', `Create its certificate where ca.key is.${isLocal ? '' : ` Copy it and ca.crt into the new machine's folder ${certs}.`}`),
      h('pre', `akkakv cert issue ${certs} --node node-${index}${isLocal ? '' : ' --host HOST'}`),
    ],
    h('p', 'Start it with an empty data directory. It stages its own join, which you then commit here.'),
    h('pre', command.filter(Boolean).join(' \\\n  ')),
    !isLocal && note('Replace HOST with the name at which the members and the clients reach it.'),
    secrets.length > 0 && note('Replace PATH with a file that has the secret of the other members.'),
    datacenter && note(`Replace ${datacenter} if the node is in another datacenter.`),
    note('In a checkout, the program is: dotnet run -c Release --project src/AkkaKv.Server --'),
    note(inProgram));
}
