// The cards of the ids that issue and decode them.
import { h } from '../core/dom.js';
import { call } from '../core/http.js';
import { refusal } from '../core/session.js';
import { button, fields, form, input, submit } from '../parts/controls.js';
import { card, note, prose, row, table } from '../parts/layout.js';

/**
 * @typedef {{ scheme: string, id?: string, remark?: string }} Issued
 * @typedef {{ id: string, time: string, datacenter: number, machine: number, sequence: number }} Decoded
 */

const schemes = ['snowflake', 'uuid-v4', 'uuid-v7', 'ticket', 'increment'];
const typed = { id: '' };

/** @type {Issued[]} */
let issued = [];
/** @type {Decoded | undefined} */
let decoded;

async function issue() {
  issued = await Promise.all(schemes.map(scheme => call('GET', `ids/${scheme}`)
    .then(({ ids: [id], warning }) => ({ scheme, id, remark: warning }), error => ({ scheme, remark: error.message }))));
  typed.id ||= issued[0].id ?? '';
}

async function decode() {
  decoded = undefined;
  const id = typed.id.trim();
  if (!/^\d+$/.test(id)) throw new Error('A Snowflake id has only decimal digits, as in 118127490685210624.');
  decoded = await call('GET', `ids/snowflake/${id}`);
}

export const schemesCard = () => card('New ids',
  row(button('Get one of each scheme', issue, { refusal: refusal('ids') })),
  issued.length === 0 ? note('These are real ids. The cluster never issues them again.') : table(issued, {
    Scheme: ({ scheme }) => scheme,
    Id: ({ id, remark }) => [id && h('code', id), remark && h('small', prose(remark))],
  }));

export const decodeCard = () => card('Decode a Snowflake id',
  form(decode, fields(input('Snowflake id', typed, 'id', { required: true, inputmode: 'numeric' }), submit('Decode', refusal('ids')))),
  decoded && table(Object.entries({
    Id: decoded.id,
    Time: new Date(decoded.time).toISOString(),
    Datacenter: decoded.datacenter,
    Machine: decoded.machine,
    Sequence: decoded.sequence,
  }), { Field: ([name]) => name, Value: ([, value]) => h('code', value) }));
