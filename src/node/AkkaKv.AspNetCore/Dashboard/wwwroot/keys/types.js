import { fromBase64, fromText, toBase64, toText } from '../core/bytes.js';

export const structuredType = 'application/vnd.akkakv.structured+json';

// Values stay text: JSON.parse would round numbers of more than 53 bits.
export function checkedJson(text) {
  try {
    JSON.parse(text);
    return text;
  } catch (error) {
    throw new Error(`The value must be JSON. ${error.message}`);
  }
}

export function checked(text, pattern, rule) {
  if (!pattern.test(text.trim())) throw new Error(`The value must be ${rule}.`);
  return text.trim();
}

export const wholeNumber = text => checked(text, /^-?\d+$/, 'a whole number');

export function checkedLifetime(text) {
  if (/^\d+(\.\d+)?(ms|[smhd])$/.test(text.trim()) && parseFloat(text) > 0) return text.trim();
  throw new Error(`"${text}" is no lifetime. Write a number above 0 and its unit, as in 30s, 10m, 12h or 7d. Nothing was changed.`);
}

/** A textarea has only LF as the end of a line. */
export const withoutReturns = text => text.replaceAll('\r\n', '\n');

/** A textarea would change control characters, such as a CR that does not end a line. */
export const isEditable = text => !/[^\P{Cc}\n\t]/u.test(withoutReturns(text));

/** Gives each line of an edit the end that it has in the original. A new or changed line ends like the original's first one. */
export function withLineEndsOf(original, edited) {
  if (!original.includes('\r\n')) return edited;
  const ends = Map.groupBy(original.split(/(?<=\n)/).filter(line => line.endsWith('\n')).reverse(), withoutReturns);
  const [usual] = /\r?\n/.exec(original);
  return edited.split(/(?<=\n)/).map(line => ends.get(line)?.pop() ?? line.replace('\n', usual)).join('');
}

const isMap = value => typeof value === 'object' && value !== null && !Array.isArray(value);

const isScore = score => isMap(score) ? [score.$counter ?? score.$value ?? score.$conflict].flat().every(isScore)
  : Number.isFinite(score) || (typeof score === 'string' && /^[+-]?(inf|\d+(\.\d+)?(e[+-]?\d\d?)?)$/i.test(score));

/** Why this JSON has the notation of a sorted set, but would be none; undefined for any other text. */
export function sortedSetFault(text) {
  let value;
  try {
    value = JSON.parse(text);
  } catch {
    return undefined;
  }
  if (value?.$sorted === undefined) return undefined;
  if (Object.keys(value).length > 1 || !isMap(value.$sorted)) return 'A sorted set must have only "$sorted", with a score for each name.';
  const [name, score] = Object.entries(value.$sorted).find(([, one]) => !isScore(one)) ?? [];
  return name === undefined ? undefined : `The score of "${name}" must be a number such as 2.5, or "inf"; found ${JSON.stringify(score)}.`;
}

// A character that reorders text would garble the editor.
const jsonEscape = text => text.replace(/[^]/g, unit => `\\u${unit.charCodeAt(0).toString(16).padStart(4, '0')}`);

const lines = text => text.split('\n').filter(Boolean);
const joined = items => items.every(item => typeof item === 'string' && /^\P{Cc}+$/u.test(item)) ? items.join('\n') : undefined;
const structured = (hint, show, encode) => ({ contentType: structuredType, hint, show, encode: text => fromText(encode(text)) });

/** The types of the editor. `show` returns undefined for the notation of another structured type. */
export const types = {
  text: { contentType: 'text/plain; charset=utf-8', hint: 'any text', encode: fromText },
  JSON: { contentType: 'application/json', hint: '{"name": "Ada"}', encode: text => fromText(checkedJson(text)) },
  bytes: { contentType: 'application/octet-stream', hint: 'base64', encode: text => fromBase64(checked(text, /^[\w+/\s]*=*$/, 'base64')) },
  counter: structured('a whole number', json => /^{"\$counter":(-?\d+)}$/.exec(json)?.[1], text => `{"$counter":${wholeNumber(text)}}`),
  set: structured('one member a line',
    json => json.startsWith('{"$set":') ? joined(JSON.parse(json).$set) : undefined, text => JSON.stringify({ $set: lines(text) })),
  list: structured('one element a line',
    json => json.startsWith('[') ? joined(JSON.parse(json)) : undefined, text => JSON.stringify(lines(text))),
  flag: structured('true or false',
    json => /^{"\$flag":(\w+)}$/.exec(json)?.[1], text => `{"$flag":${checked(text, /^(true|false)$/, 'true or false')}}`),
  document: structured('{"visits": {"$counter": 1}}', json => json.replace(/\p{Cf}/gu, jsonEscape), checkedJson),
};

/** The type and text from which the editor can write the same value again. */
export function decode({ data, contentType = '' }) {
  const text = toText(data);
  if (contentType === structuredType) {
    return Object.entries(types).map(([type, { show }]) => ({ type, text: show?.(text) })).find(shown => shown.text !== undefined);
  }
  if (text === undefined || !isEditable(text)) return { type: 'bytes', text: toBase64(data) };
  return { type: /[/+]json\b/.test(contentType) ? 'JSON' : 'text', text: withoutReturns(text), original: text };
}
