import { h, patch } from '../core/dom.js';
import { banner, prose, row } from './layout.js';

/**
 * @template Result
 * @typedef {object} Question
 * @property {string} title
 * @property {string} [subject] The key that it is about.
 * @property {() => unknown} content
 * @property {string} verb The text of the button that submits it.
 * @property {string} [view] The page's address when the user asked for it. Needed if the caller has waited since then.
 * @property {() => boolean} [isReady]
 * @property {() => boolean} [hasEdits] While it has, only its buttons close it.
 * @property {() => Promise<Result>} [action]
 */

/** @type {Set<{ view: string, hasEdits: () => boolean, leave: () => boolean }>} */
const open = new Set();

export const hasUnsavedDialog = () => [...open].some(dialog => dialog.hasEdits());

/** Ends the questions of a view that the user has left. One with typed text or a running action brings its view back instead. */
export function followDialogs() {
  for (const { view, leave } of open) if (view !== location.href && !leave()) history.pushState(null, '', view);
}

/**
 * A modal form. It stays open until its action has succeeded, so a failure loses nothing that was typed.
 * @template [Result=true]
 * @param {Question<Result>} question
 * @returns {Promise<Result | true | undefined>} The result of the action, true without one, and undefined if the user cancels.
 */
export async function openDialog({ title, subject, content, verb, view = location.href, action, ...checks }) {
  if (view !== location.href) return undefined;
  const { isReady = () => true, hasEdits = () => false } = checks;
  const dialog = document.body.appendChild(document.createElement('dialog'));
  /** @type {Result | true | undefined} */
  let result;
  let failure = '';
  let isRunning = false;

  /** @param {Event} event */
  async function onsubmit(event) {
    event.preventDefault();
    if (isRunning || !isReady()) return;
    isRunning = true;
    try {
      result = action ? await action() : true;
      dialog.close();
    } catch (error) {
      failure = /** @type {Error} */ (error).message;
    }
    isRunning = false;
    draw();
  }

  function leave() {
    if (!isRunning && !hasEdits()) dialog.close();
    else if (!isRunning) failure = `Your text is not saved. Choose "${verb}" or "Cancel".`;
    draw();
    return !dialog.open;
  }

  const draw = () => patch(dialog, [h('form', { onsubmit },
    h('h2', title),
    h('div.stack', { id: 'consequences' }, subject && h('p.muted', prose(subject)), content()),
    failure && h('div', { role: 'alert' }, banner('error', failure)),
    row(
      h('button.primary', { 'aria-disabled': !isReady() }, verb),
      h('button', { type: 'button', onclick: () => isRunning || dialog.close() }, 'Cancel')))]);

  // A browser ignores the second refusal of "cancel", so the key itself is refused too.
  /** @param {Event} event */
  function dismiss(event) {
    event.preventDefault();
    leave();
  }

  const entry = { view, hasEdits, leave };
  dialog.addEventListener('cancel', dismiss);
  dialog.addEventListener('keydown', event => event.key === 'Escape' && dismiss(event));
  dialog.addEventListener('beforeinput', event => isRunning && event.preventDefault());
  dialog.setAttribute('aria-label', title);
  dialog.setAttribute('aria-describedby', 'consequences');
  document.addEventListener('statechange', draw);
  open.add(entry);
  draw();
  dialog.showModal();
  await new Promise(resolve => dialog.addEventListener('close', resolve));
  open.delete(entry);
  document.removeEventListener('statechange', draw);
  dialog.remove();
  return result;
}
