import { fromText, toBase64 } from './bytes.js';
import { call } from './http.js';
import { refresh, state } from './state.js';

export async function loadSession() {
  const session = await call('GET', 'security/session');
  if (state.session?.user && state.session.user !== session.user) forget();
  else refresh({ session });
}

export async function logIn(user, password) {
  const headers = { Authorization: `Basic ${toBase64(fromText(`${user}:${password}`))}` };
  const { token, secret } = await call('POST', 'security/login', { headers });
  sessionStorage.setItem('akkakv.tokenId', token.id);
  await useToken(secret);
}

export async function useToken(secret) {
  const session = await call('GET', 'security/session', { headers: { Authorization: `Bearer ${secret}` } });
  if (!session.user) throw new Error("The token is wrong, expired or revoked. Create one with 'akkakv token create USER'.");
  sessionStorage.setItem('akkakv.token', secret);
  refresh({ session });
}

export const hasToken = () => sessionStorage.getItem('akkakv.token') !== null;

/** Revokes the token of a login by password. A pasted token may have other users, so it stays valid. */
export async function logOut() {
  const name = sessionStorage.getItem('akkakv.tokenId');
  sessionStorage.removeItem('akkakv.tokenId');
  try {
    if (name) await call('POST', 'security', { json: { action: 'revoke-token', name } });
  } catch (error) {
    throw new Error(`${error.message} The token ${name} may stay valid. Log out again to remove it from this tab.`);
  }
  forget();
}

// The reload drops all data that the user has seen.
function forget() {
  sessionStorage.removeItem('akkakv.token');
  sessionStorage.removeItem('akkakv.tokenId');
  location.reload();
}

/** Why the user may not do something, or undefined. This only explains: the node checks every request. */
export function refusal(permission, entry) {
  const { user, permissions = [], grants = [] } = state.session;
  if (permissions.includes(permission) || (entry && grants.some(grant => covers(grant, permission, entry)))) return undefined;
  return `${user} lacks the permission ${permission}${entry ? ' for this key' : ''}. Ask an administrator for a role that grants it.`;
}

/** The prefixes that the user may read in buckets that are otherwise closed. */
export const readablePrefixes = () => (state.session.grants ?? []).map(partsOf)
  .filter(({ permissions, bucket, prefix }) => prefix && permissions.includes('read') && refusal('read', { bucket, key: [] }));

function partsOf(grant) {
  const [, names = '', bucket, prefix = ''] = /^([a-z,]+)@([^/]+)(?:\/(.*))?$/.exec(grant) ?? [];
  return { permissions: names.split(','), bucket, prefix };
}

function covers(grant, permission, { bucket, key }) {
  const { permissions, bucket: granted, prefix } = partsOf(grant);
  return granted === bucket && permissions.includes(permission) && fromText(prefix).every((byte, index) => key[index] === byte);
}
