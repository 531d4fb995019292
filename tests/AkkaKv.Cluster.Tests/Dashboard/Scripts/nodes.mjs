import assert from 'node:assert/strict';
import { execFileSync, spawn } from 'node:child_process';
import { once } from 'node:events';
import { mkdtempSync, readdirSync, readFileSync, rmSync } from 'node:fs';
import { tmpdir } from 'node:os';
import { join, resolve } from 'node:path';
import { setInterval } from 'node:timers/promises';
import { parseArgs } from 'node:util';

export const { values: options } = parseArgs({
  options: {
    dotnet: { type: 'string', default: 'dotnet' },
    server: { type: 'string', default: 'src/AkkaKv.Server/bin/Release/net11.0/AkkaKv.Server.dll' },
    cli: { type: 'string', default: 'src/AkkaKv.Cli/bin/Release/net11.0/akkakv.dll' },
    program: { type: 'string', default: 'samples/Embedded/bin/Release/net11.0/Embedded.dll' },
    // The first of ten free ports: five for HTTP, then five for peers.
    port: { type: 'string', default: '8001' },
    record: { type: 'string', default: 'artifacts/dashboard' },
    // A folder that replaces the files in the server.
    files: { type: 'string' },
    // Audits and photographs each view in both themes, instead of in alternating ones.
    all: { type: 'boolean' },
    // Of independent cases, runs only those whose names match this pattern.
    only: { type: 'string', default: '' },
    // The milliseconds after which a wait fails.
    wait: { type: 'string', default: '90000' },
  },
});

/** Ends the wait for a broken product; it is not a timing assertion. */
export const waitMillisMax = Number(options.wait);

export async function until(what, holds, pauseMillis = 40) {
  const deadline = Date.now() + waitMillisMax;
  if (await holds()) return;
  for await (const _ of setInterval(pauseMillis)) {
    if (await holds()) return;
    assert.ok(Date.now() < deadline, `Timed out waiting until: ${what}`);
  }
}

const directory = mkdtempSync(join(tmpdir(), 'akkakv-browser-'));
const commonFlags = [
  '--Store:SegmentBytes=4194304', '--Cluster:Partitions=64',
  // A loaded machine must not look like a fault.
  '--Limits:RequestTimeoutMillis=20000', '--Gossip:AcceptablePauseMillis=30000',
];
const started = new Set();

/** Runs the command line in the folder of the nodes. */
export const runTool = flags => execFileSync(options.dotnet, [resolve(options.cli), ...flags], { cwd: directory });

/** Creates the folder for `--certs=certs`. Neither this script nor the browser checks the certificates. */
export function createCertificates() {
  runTool(['cert', 'init']);
  process.env.NODE_TLS_REJECT_UNAUTHORIZED = '0';
}

export class Node {
  log = '';

  constructor(number, headers = {}, { scheme = 'http', prefix = '', name = `node-${number}` } = {}) {
    const port = Number(options.port) + number - 1;
    const url = `${scheme}://127.0.0.1:${port}${prefix}`;
    Object.assign(this, { name, url, endpoint: `127.0.0.1:${port + 5}`, headers });
    this.member = `--member=name=${this.name},endpoint=${this.endpoint},http=${this.url}`;
  }

  start(flags = this.flags) {
    this.flags = flags;
    this.#spawn(options.server, ['--exit-with-parent', ...flags, ...commonFlags.filter(flag => !flags.includes(flag))]);
  }

  /** Starts samples/Embedded as a cluster of one. `settings` are flags as the server takes them. */
  startProgram(settings, akkaEndpoint) {
    const { name, endpoint, url } = this;
    const member = Object.entries({ name, endpoint, http: url }).map(([part, text]) => `--Cluster:Members:0:${part}=${text}`);
    this.#spawn(options.program, [
      `--Urls=${new URL(url).origin}`, '--Logging:LogLevel:Microsoft.AspNetCore=Warning',
      '--Remote:HostName=127.0.0.1', `--Remote:Port=${akkaEndpoint.split(':')[1]}`, `--Seeds:0=akka.tcp://program@${akkaEndpoint}`,
      ...[`--Node:Name=${name}`, ...member, ...settings, ...commonFlags].map(flag => flag.replace('--', '--AkkaKv:')),
    ]);
  }

  /** Runs the command line in the place of a server, until it is killed. */
  startTool(flags) {
    this.#spawn(options.cli, flags);
  }

  #spawn(program, flags) {
    this.process = spawn(options.dotnet, [resolve(program), ...flags], { cwd: directory });
    this.exited = once(this.process, 'exit');
    for (const stream of [this.process.stdout, this.process.stderr]) stream.on('data', text => { this.log += text; });
    started.add(this);
  }

  waitFor(path, status = 200) {
    return until(`${this.name} answers ${path} with ${status}`, async () => {
      assert.equal(this.process.exitCode ?? this.process.signalCode, null, this.log);
      return (await this.fetch('GET', path).catch(() => ({}))).status === status;
    });
  }

  async kill() {
    this.process.kill('SIGKILL');
    await this.exited;
  }

  async fetch(method, path, body, type = 'text/plain') {
    const response = await fetch(this.url + path, { method, body, headers: { ...this.headers, ...body && { 'Content-Type': type } } });
    const bytes = Buffer.from(await response.arrayBuffer());
    return { status: response.status, headers: response.headers, bytes, text: bytes.toString() };
  }

  async send(...request) {
    const response = await this.fetch(...request);
    assert.ok(response.status < 300, `${request.slice(0, 2).join(' ')}: ${response.status} ${response.text}`);
    return response;
  }

  async json(method, path, body) {
    return JSON.parse((await this.send(method, path, body && JSON.stringify(body), 'application/json')).text);
  }
}

/** The files of the nodes that have this text. A node may delete a file at any time. */
export const filesWith = text => readdirSync(directory, { recursive: true }).filter(name => {
  try {
    return readFileSync(join(directory, name)).includes(text);
  } catch (error) {
    if (error.code === 'EISDIR' || error.code === 'ENOENT') return false;
    throw error;
  }
});

export const logs = () => [...started].map(node => `=== ${node.name}\n${node.log.slice(-1200)}`).join('\n');

export async function stopNodes() {
  await Promise.all([...started].map(node => node.kill()));
  rmSync(directory, { recursive: true });
}
