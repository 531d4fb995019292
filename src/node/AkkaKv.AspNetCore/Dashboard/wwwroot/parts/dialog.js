import { h, patch } from '../core/dom.js';
import { banner, row } from './layout.js';

/**
 * A modal form. It stays open until its action has succeeded, so a failure loses nothing that was typed.
 * @template [Result=true]
 * @param {object} options
 * @param {string} options.title
 * @param {() => unknown} options.content
 * @param {string} options.verb The text of the button that submits it.
 * @param {() => boolean} [options.isReady]
 * @param {() => Promise<Result>} [options.action]
 * @returns {Promise<Result | true | undefined>} The result of the action, true without one, and undefined if the user cancels.
 */
export function openDialog({ title, content, verb, isReady = () => true, action }) {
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

  const draw = () => patch(dialog, [h('form', { onsubmit },
    h('h2', title),
    h('div.stack', { id: 'consequences' }, content()),
    failure && h('div', { role: 'alert' }, banner('error', failure)),
    row(
      h('button.primary', { 'aria-disabled': !isReady() }, verb),
      h('button', { type: 'button', onclick: () => isRunning || dialog.close() }, 'Cancel')))]);

  // A running action can neither be cancelled nor take further text.
  for (const name of ['cancel', 'beforeinput']) dialog.addEventListener(name, event => isRunning && event.preventDefault());
  dialog.setAttribute('aria-label', title);
  dialog.setAttribute('aria-describedby', 'consequences');
  document.addEventListener('statechange', draw);
  draw();
  dialog.showModal();
  return new Promise(resolve => dialog.addEventListener('close', () => {
    document.removeEventListener('statechange', draw);
    dialog.remove();
    resolve(result);
  }));
}
