import { h } from '../core/dom.js';
import { state } from '../core/state.js';

const colours = 8;
const furtherColours = new CSSStyleSheet();
document.adoptedStyleSheets = [furtherColours];

export const card = (title, ...content) => h('section.card', { 'aria-label': title }, h('h2', title), content);
export const columns = (...cards) => h('div.columns', cards);
export const row = (...content) => h('div.row', content);
export const badge = (tone, text) => h(`span.badge.${tone}`, text);
export const empty = text => h('p.empty', prose(text));
export const note = text => h('small', prose(text));
export const link = (view, text) => h('a', { href: `#/${view}` }, text);
export const tiles = figures => h('dl.tiles', Object.entries(figures).map(([name, value]) => h('div', h('dt', name), h('dd', value))));
export const banner = (tone, title, ...content) => h(`div.banner.${tone}`, h('strong', prose(title)), content);
export const legend = entries => h('ul.legend', entries.map(([tone, text]) => h('li', h(`span.swatch.${tone}`), h('span', text))));
export const seriesTone = index => `series-${index % colours}`;
export const nodeName = name => h('span.name', h(`span.swatch.${nodeTone(name)}`), h('span.prose.identifier', name));

/** A sentence of the node, with its quoted commands as code. */
export const prose = text => h('span.prose', text.split(/'(akkakv [^']+)'/).map((part, index) => index % 2 ? h('code', part) : part));

export const progress = (done, total, text) =>
  [h('progress', { max: 1, value: total > 0 ? done / total : 0, 'aria-label': text }), h('small', text)];

/** A member has a colour of its own, the same in all views. */
export function nodeTone(name) {
  const { members = [], changes } = state.overview ?? {};
  const others = changes ? [...changes.members, ...changes.next ?? [], ...changes.staged.flatMap(change => change.member ?? [])] : [];
  const index = [...new Set([...members.map(({ member }) => member), ...others].map(member => member.name))].indexOf(name);

  // Steps of the golden angle keep any number of hues apart.
  for (let next = colours + furtherColours.cssRules.length; next <= index; next++)
    furtherColours.insertRule(`.series-${next} { --tone: oklch(${next % 2 ? 0.56 : 0.7} 0.16 ${next * 137.5 % 360}); }`);
  return index < 0 ? 'absent' : `series-${index}`;
}

const textOf = content => [content].flat(Infinity).map(child => child?.tag ? textOf(child.children) : child || '').join('');

// A text that may break anywhere claims no width in a table. So the style sheet measures a hidden copy, which breaks only between words.
function withMeasures(content) {
  for (const child of [content].flat(Infinity).filter(one => one?.tag)) {
    if (child.tag === 'code' || child.attributes.class?.startsWith('prose')) child.attributes['data-measure'] = textOf(child).slice(0, 400);
    else withMeasures(child.children);
  }
  return content;
}

/**
 * @template Row
 * @param {Row[]} rows
 * @param {Record<string, (row: Row) => unknown>} cells The content of each column, by its heading.
 * @param {{ whenEmpty?: string, keyOf?: (row: Row) => unknown }} [options] Rows with controls need `keyOf`, so that they keep the focus.
 */
export function table(rows, cells, { whenEmpty = 'None.', keyOf } = {}) {
  if (rows.length === 0) return empty(whenEmpty);
  const [[, header], ...others] = Object.entries(cells);
  const size = others.length > 5 ? '.wide' : others.length > 3 ? '.broad' : others.length > 1 ? '.medium' : '';
  return h(`table${size}`,
    h('thead', h('tr', Object.keys(cells).map(name => h('th', { scope: 'col' }, name)))),
    h('tbody', rows.map(item => h('tr', { key: keyOf?.(item) },
      h('th', { scope: 'row' }, withMeasures(header(item))),
      others.map(([name, cell]) => h('td', { 'data-label': name }, withMeasures(cell(item))))))));
}
