// Keys and values are bytes, which need not be text.
const strict = new TextDecoder('utf-8', { fatal: true, ignoreBOM: true });
const latin = bytes => Array.from(bytes, byte => String.fromCharCode(byte)).join('');
const fromLatin = text => Uint8Array.from(text, letter => letter.charCodeAt(0));

export const fromText = text => new TextEncoder().encode(text);
export const fromBase64 = text => fromLatin(atob(text));
export const toBase64 = bytes => btoa(latin(bytes));
export const toPercent = bytes => latin(bytes).replace(/[^\w.~-]/g, letter => `%${letter.charCodeAt(0).toString(16).padStart(2, '0')}`);
export const fromPercent = text => fromLatin(text.replace(/%([0-9a-f]{2})/gi, (_, digits) => String.fromCharCode(parseInt(digits, 16))));

/** Undefined if the bytes are not UTF-8. */
export function toText(bytes) {
  try {
    return strict.decode(bytes);
  } catch {
    return undefined;
  }
}

const escaped = letter => `\\u{${letter.codePointAt(0).toString(16)}}`;

/** Escapes the characters that could hide or reorder text. */
export const visible = text => text.replace(/[\p{Cc}\p{Cf}]/gu, escaped);

/** Also escapes the spaces that a page would drop, and those that only look like ordinary ones. */
export const exactText = text => visible(text).replace(/(?<=^| ) | $|[^\S ]/g, escaped) || '(empty)';

export const keyText = bytes => exactText(toText(bytes) ?? toPercent(bytes));
