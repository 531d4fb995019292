import { keyText, visible } from '../core/bytes.js';
import { h } from '../core/dom.js';
import { bytes, count, date, time, unknown } from '../core/format.js';
import { state } from '../core/state.js';
import { button, checkbox } from '../parts/controls.js';
import { badge, banner, card, columns, empty, link, nodeName, note, row, table } from '../parts/layout.js';
import { pageButtons } from '../parts/pager.js';
import { ringPicture } from '../parts/ring.js';
import { bucketLink } from './buckets.js';
import { confirmDiscard, editorCard } from './editor.js';
import { expiryBadge } from './expiry.js';
import { updateCard } from './update.js';

const previewLettersMax = 1000;
const previewLinesMax = 30;
const valuesMax = 5;
const tones = { current: 'good', reachable: 'good', empty: 'info', behind: 'warning' };

export function entryDetails(entry) {
  const { values, placement, failure } = entry;
  return [
    h('div.row.spread',
      h('h2', link('keys', 'Buckets'), ' / ', bucketLink(entry.bucket), ` / ${keyText(entry.key)}`),
      button('Read again', () => entry.read())),
    failure && h('div', { role: 'alert' }, banner('error', 'The key could not be read.', failure)),
    placement ? columns(
      values && h('div.stack', valuesCard(entry), entry.items?.view(), editorCard(entry),
        values.length === 1 && updateCard(entry)),
      h('div.stack', placementCard(entry), watchCard(entry))) : !failure && empty('Reading…'),
  ];
}

function valuesCard(entry) {
  const { values } = entry;
  const first = entry.firstValue < values.length ? entry.firstValue : 0;
  const end = Math.min(first + valuesMax, values.length);
  const turnTo = firstValue => () => Object.assign(entry, { firstValue });
  async function choose(value) {
    if (!await confirmDiscard(entry)) return;
    entry.edit(value);
    document.querySelector('textarea').focus();
  }

  return card('Values',
    values.length === 0 && empty('This key has no value. Enter one below.'),
    values.length > 1 && banner('warning', `Conflict: ${values.length} concurrent values.`, 'Choose one or merge them, then resolve.'),
    values.slice(first, end).map((value, index) => h('div.value', { key: value.tag },
      h('div.row.spread',
        row(badge('info', value.data || value.type === 'stream' ? value.type : 'structured'), h('code', value.tag),
          expiryBadge(value.expiresAt)),
        values.length > 1 && value.data && !entry.isStream && button(`Choose value ${first + index + 1}`, () => choose(value))),
      !value.isPaged && preview(value),
      h('small', value.data && `${bytes(value.data.length)}, `, value.contentType ?? 'no content type',
        `, written ${date(value.writtenAt)}`))),
    pageButtons('values', `${first + 1} to ${end} of ${values.length}`,
      first > 0 && turnTo(first - valuesMax), end < values.length && turnTo(end)));
}

function preview(value) {
  const { shown, isWhole } = value;
  const text = isWhole ? shown : shown.slice(0, previewLettersMax).split('\n', previewLinesMax).join('\n');
  return [
    h('pre', text.replace(/[^\n\t]+/g, visible), text !== shown && '…'),
    (isWhole || text !== shown) && row(button(isWhole ? 'Show less' : 'Show all', () => Object.assign(value, { isWhole: !isWhole }))),
  ];
}

// A structured value keeps the version of its last ordered write as a tombstone, which deletes nothing of it.
const heldBy = ({ versions = [], entries }) => versions.length === 0 && !entries ? unknown : [
  versions.filter(version => !(entries && version.deleted))
    .map(version => h('div', h('code.identifier', version.tag), version.deleted && ' (deleted)')),
  entries > 0 && `a structured value of ${count(entries, 'part')}`,
];

const placementCard = ({ placement: { partition, replicas }, isStrong, values, failure }) => card('Replicas',
  table(replicas, {
    Owner: replica => nodeName(replica.node),
    State: replica => badge(tones[replica.state] ?? 'error', replica.state),
    ...!isStrong && { Holds: heldBy },
  }),
  isStrong && !failure && h('p', 'A majority of the owners agrees ',
    values.length > 0 ? ['on version ', h('code', values[0].tag), '.'] : 'that the key has no value.'),
  isStrong && note('One owner of a strong key holds only a vote, which may never take effect. The page does not show the votes.'),
  state.overview ? ringPicture(state.overview.ring, { pointed: partition }) : note(`Partition ${partition}`));

const watchCard = entry => card('Watch',
  checkbox('Show writes as they happen', entry, 'isWatched'),
  note(entry.isWatched ? entry.watchState : 'During a watch the members report all writes to this node, which costs throughput.'),
  entry.writes.length > 0 && table(entry.writes, {
    Seen: write => time(write.at),
    Write: write => write.kind === 'lost' ? 'writes may be missing' : write.kind,
    Version: write => h('code', write.tag ?? unknown),
  }));
