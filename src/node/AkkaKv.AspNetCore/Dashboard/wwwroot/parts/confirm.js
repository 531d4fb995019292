import { h } from '../core/dom.js';
import { input } from './controls.js';
import { openDialog } from './dialog.js';

/** Asks the user to type a name. Resolves to undefined if the user cancels. `content` is a function that describes the consequences. */
export function confirmByName({ name, content, ...question }) {
  const typed = { name: '' };
  return openDialog({
    ...question,
    content: () => [content(), input(['Type ', h('strong', name), ' to confirm'], typed, 'name', { autofocus: true })],
    verb: 'Confirm',
    isReady: () => typed.name === name,
  });
}
