import { h } from '../core/dom.js';
import { logIn, useToken } from '../core/session.js';
import { form, input, submit } from '../parts/controls.js';
import { card, note } from '../parts/layout.js';

const typed = { user: '', password: '', token: '' };

function take(secret) {
  const text = typed[secret];
  typed[secret] = '';
  return text;
}

export const loginView = () => h('div.stack.narrow',
  card('With a password', form(() => logIn(typed.user, take('password')),
    input('User', typed, 'user', { required: true, autocomplete: 'username' }),
    input('Password', typed, 'password', { required: true, type: 'password', autocomplete: 'current-password' }),
    submit('Log in'))),
  card('With a token', form(() => useToken(take('token').trim()),
    input('Token', typed, 'token', { required: true, type: 'password' }),
    submit('Use token'))),
  note("On a new cluster, give a node's file admin.token to 'akkakv login'. Then run 'akkakv user set admin --password'."));
