import { h } from '../core/dom.js';
import { notify, refresh } from '../core/state.js';

const running = new WeakSet();

// An action may return a sentence about its success. A second click while it runs would write twice, so it is ignored.
const handler = (action, refusal) => async event => {
  event.preventDefault();
  const control = event.currentTarget;
  if (refusal) return notify('warning', refusal);
  if (running.has(control)) return;
  running.add(control);
  refresh({ notice: undefined });
  try {
    const result = await action();
    if (typeof result === 'string') notify('good', result);
  } catch (error) {
    notify('error', error.message);
  } finally {
    running.delete(control);
    refresh();
  }
};

// A refused button stays focusable, so that the keyboard reaches its reason too.
const refused = refusal => ({ 'aria-disabled': Boolean(refusal), title: refusal });

/** @type {(text: string, action: unknown, options?: { refusal?: string, style?: string, label?: string }) => unknown} */
export const button = (text, action, { refusal, style, label } = {}) =>
  h('button', { type: 'button', class: style, 'aria-label': label, onclick: handler(action, refusal), ...refused(refusal) }, text);

export const submit = (text, refusal) => h('button.primary', { onclick: refusal && handler(null, refusal), ...refused(refusal) }, text);
export const form = (action, ...content) => h('form', { onsubmit: handler(action) }, content);
export const fields = (...content) => h('div.fields', content);

const bind = (model, name, property = 'value') => ({
  [property]: model[name],
  oninput(event) {
    model[name] = event.target[property];
    refresh();
  },
});

const labelled = (label, control) => h('label.field', h('span', label), control);

// A spelling service would receive the text.
const verbatim = { spellcheck: 'false', autocapitalize: 'off', autocomplete: 'off' };

/** This and the following controls show and change `model[name]`. */
export const input = (label, model, name, attributes) => labelled(label, h('input', { ...verbatim, ...attributes, ...bind(model, name) }));

export const textarea = (label, model, name, placeholder) =>
  labelled(label, h('textarea', { ...verbatim, rows: 4, placeholder, ...bind(model, name) }));

export const select = (label, model, name, options) =>
  labelled(label, h('select', bind(model, name), options.map(value => h('option', { key: value, value }, value || 'not set'))));

export const checkbox = (label, model, name) => h('label.check', h('input', { type: 'checkbox', ...bind(model, name, 'checked') }), label);
