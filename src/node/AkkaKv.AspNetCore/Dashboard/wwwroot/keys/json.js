// JSON stays text here: parsing would round numbers of more than 53 bits, and reorder names.

const tokens = /"(?:[^"\\]|\\.)*"|\[\s*\]|{\s*}|[{}[\],:]|[^\s{}[\],:"]+/g;
const depthMax = 32;

/**
 * One member or element a line. A text that is not JSON stays as it is.
 * @param {string} text
 */
export function indented(text) {
  try {
    JSON.parse(text);
  } catch {
    return text;
  }

  let depth = 0;
  const line = () => `\n${'  '.repeat(Math.min(depth, depthMax))}`;
  return Array.from(text.matchAll(tokens), ([token]) => {
    const [opens, closes] = [token === '{' || token === '[', token === '}' || token === ']'];
    depth += Number(opens) - Number(closes);
    if (closes) return line() + token;
    return opens || token === ',' ? token + line() : token === ':' ? ': ' : token;
  }).join('');
}

/**
 * Parses a page of a collection, with the `value` of each item as its JSON text.
 * @param {string} text
 */
export function parsePage(text) {
  const all = Array.from(text.matchAll(tokens), ([token]) => token);
  let quoted = '';
  for (let at = 0; at < all.length;) {
    const start = at;
    const isValue = all[at - 2] === '"value"' && all[at - 1] === ':';
    let depth = 0;
    do depth += Number(/^[{[]$/.test(all[at])) - Number(/^[}\]]$/.test(all[at++]));
    while (isValue && depth > 0 && at < all.length);
    quoted += isValue ? JSON.stringify(all.slice(start, at).join('')) : all[start];
  }
  return JSON.parse(quoted);
}
