import assert from 'node:assert/strict';
import { connect } from 'node:net';
import { buffer } from 'node:stream/consumers';
import { options } from './nodes.mjs';

/** The second of the script's ports, for scripts whose second node does not run at the same time. */
export const redisPort = Number(options.port) + 1;

const encoded = parts => [Buffer.from(`*${parts.length}\r\n`), ...parts.flatMap(part =>
  [Buffer.from(`$${Buffer.byteLength(part)}\r\n`), Buffer.from(part), Buffer.from('\r\n')])];

/** Sends commands, each a list of its parts or a text with spaces between them. Resolves to all replies, a character for each byte. */
export async function redis(...commands) {
  const socket = connect(redisPort, '127.0.0.1');
  socket.write(Buffer.concat([...commands, 'quit'].flatMap(command => encoded(Array.isArray(command) ? command : command.split(' ')))));
  const replies = (await buffer(socket)).toString('latin1').slice(0, -'+OK\r\n'.length);
  assert.doesNotMatch(replies, /^-[A-Z]/m);
  return replies;
}

/** The strings of one reply. */
export const strings = async command => (await redis(command)).split('\r\n').filter(line => line && !/^[*$]/.test(line));
