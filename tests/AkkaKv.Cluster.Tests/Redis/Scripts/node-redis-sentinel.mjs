// Writes through the master that the Sentinels at the given ports name, and prints each node that has taken a write.
// SETTINGS=defaults leaves out those of the manual. With PASSWORD and AUTHORITY it logs in as shop, over TLS.
import { readFileSync } from 'node:fs';
import { createRequire } from 'node:module';
import { setTimeout as pause } from 'node:timers/promises';

// Unlike import, it follows NODE_PATH.
const { createSentinel } = createRequire(import.meta.url)('redis');

const { SETTINGS, PASSWORD, AUTHORITY } = process.env;
const login = PASSWORD ? { username: 'shop', password: PASSWORD, socket: { tls: true, ca: readFileSync(AUTHORITY) } } : {};
const patience = { pingInterval: 500, socket: { ...login.socket, socketTimeout: 1500, connectTimeout: 1000 } };
const redis = await createSentinel({
  name: 'mymaster',
  sentinelRootNodes: process.argv.slice(2).map(port => ({ host: '127.0.0.1', port: Number(port) })),
  nodeClientOptions: login,
  sentinelClientOptions: SETTINGS === 'defaults' ? login : { ...login, ...patience },
}).on('error', error => console.log(`error: ${error}`)).connect();

for (;; await pause(50)) {
  const [info] = await Promise.all([redis.info('server'), redis.incr('node-redis')]).catch(() => ['']);
  console.log(info.match(/akkakv_node:\S+/)?.[0] ?? 'failed');
}
