import assert from 'node:assert/strict';
import { jump, page, readUntil, record, require, see, viewport } from './browser.mjs';
import { options } from './nodes.mjs';

export const views = ['Overview', 'Keys', 'Members', 'Ring', 'Changes', 'Maintenance', 'Traffic', 'Ids', 'Akka', 'Events'];

/** The violations of axe's rules, with a contrast of 4.5:1 for large text too. */
export async function violations() {
  if (!await page.evaluate(() => 'axe' in window)) await page.evaluate(require('axe-core').source);
  return page.evaluate(async () => {
    const checks = { 'color-contrast': { options: { contrastRatio: { large: { expected: 4.5 } } } } };
    // Axe takes many tasks, and misjudges elements that are replaced meanwhile.
    const hold = event => event.stopImmediatePropagation();
    addEventListener('statechange', hold, true);
    const result = await axe.run({ checks, preload: false, resultTypes: ['violations'] });
    removeEventListener('statechange', hold, true);
    document.dispatchEvent(new Event('statechange'));
    return result.violations.flatMap(rule => rule.nodes.map(node => `${rule.id}: ${node.html} ${node.failureSummary}`));
  });
}

/** Checks accessibility, and that the page needs no horizontal scrolling. */
export async function audit(title, theme = 'light') {
  for (const colorScheme of options.all ? ['light', 'dark'] : [theme]) {
    await page.emulateMedia({ colorScheme });
    assert.deepEqual(await violations(), []);
    if (options.all) await record(`${title}, ${colorScheme}`);
  }
  for (const width of [320, 2560, viewport.width]) {
    await page.setViewportSize({ ...viewport, width });
    assert.equal(await page.evaluate(() => document.documentElement.scrollWidth), width, `${title} does not fit ${width} px.`);
    if (options.all && width === 320) await record(`${title}, narrow`);
  }
  await page.emulateMedia({ colorScheme: 'light' });
}

/** Opens every view, and waits for its text. The views of `audited` are audited in the theme. */
export async function tour(situation, expected, { theme, key = '', audited = views } = {}) {
  for (const view of views) {
    await jump(view, view === 'Keys' ? key : '');
    await (view === 'Keys' ? readUntil : see)(expected[view]);
    assert.doesNotMatch(await page.locator('main').innerHTML(), /undefined|NaN|Infinity|\[object /);
    assert.equal(await page.locator('progress:indeterminate').count(), 0);
    if (options.all || audited.includes(view)) await audit(`${situation}: ${view}`, theme);
  }
}
