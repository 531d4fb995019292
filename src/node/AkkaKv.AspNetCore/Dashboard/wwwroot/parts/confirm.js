import { h, patch } from '../core/dom.js';
import { input } from './controls.js';
import { row } from './layout.js';

/** Asks the user to type a name. Resolves to false if the user cancels. `content` is a function that describes the consequences. */
export function confirmByName({ title, name, content }) {
  const dialog = document.body.appendChild(document.createElement('dialog'));
  const typed = { name: '' };
  function onsubmit(event) {
    event.preventDefault();
    if (typed.name === name) dialog.close('confirmed');
  }

  const draw = () => patch(dialog, [h('form', { onsubmit },
    h('h2', title),
    h('div.stack', { id: 'consequences' }, content()),
    input(['Type ', h('strong', name), ' to confirm'], typed, 'name', { autofocus: true }),
    row(
      h('button.primary', { 'aria-disabled': typed.name !== name }, 'Confirm'),
      h('button', { type: 'button', onclick: () => dialog.close() }, 'Cancel')))]);

  dialog.setAttribute('aria-label', title);
  dialog.setAttribute('aria-describedby', 'consequences');
  dialog.oninput = draw;
  draw();
  dialog.showModal();
  return new Promise(resolve => dialog.addEventListener('close', () => {
    dialog.remove();
    resolve(dialog.returnValue === 'confirmed');
  }));
}
