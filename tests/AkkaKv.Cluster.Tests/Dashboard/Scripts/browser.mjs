import assert from 'node:assert/strict';
import { execSync } from 'node:child_process';
import { appendFileSync, mkdirSync, rmSync } from 'node:fs';
import { createRequire } from 'node:module';
import { basename, join } from 'node:path';
import { logs, options, stopNodes, until, waitMillisMax } from './nodes.mjs';

// Unlike import, require searches NODE_PATH.
export const require = createRequire(import.meta.url);
export const viewport = { width: 1366, height: 850 };

const browser = await require('playwright-core').chromium.launch({
  executablePath: execSync('command -v chromium').toString().trim(),
  args: ['--disable-gpu', '--no-proxy-server'],
});
export const page = await browser.newPage({ viewport, ignoreHTTPSErrors: true });
page.setDefaultTimeout(waitMillisMax);

const errors = [];
page.on('pageerror', error => errors.push(error.stack));
page.on('console', message => message.type() === 'error' && errors.push(`${message.text()} ${message.location().url}`));
if (options.files)
  await page.context().route(/\/ui\/./, route => route.fulfill({ path: join(options.files, route.request().url().split('/ui/')[1]) }));

const folder = join(options.record, basename(process.argv[1], '.mjs'));
rmSync(folder, { recursive: true, force: true });
mkdirSync(folder, { recursive: true });

/** Adds a screenshot to the recording. */
export async function record(title) {
  const file = `${title.toLowerCase().replace(/\W+/g, '-')}.png`;
  await page.evaluate(() => scrollTo(0, 0));
  await page.screenshot({ path: join(folder, file), fullPage: true, caret: 'initial' });
  appendFileSync(join(folder, 'README.md'), `## ${title}\n\n![${title}](${file})\n\n`);
}

/** An error in the console fails a step, unless the step returns a pattern that matches it. Resolves to whether it has passed. */
async function passes(title, step) {
  try {
    const expected = await step(title);
    assert.deepEqual(errors.splice(0).filter(error => !expected?.test(error)), []);
    console.log(`ok at ${process.uptime().toFixed(1)} s: ${title}`);
    return true;
  } catch (error) {
    process.exitCode = 1;
    console.log(`FAILED ${title}\n${error.stack}\n${errors.splice(0).join('\n')}`);
    console.log((await page.locator('body').innerText()).replace(/\s+/g, ' ').slice(0, 3000));
    await record(`Failure of ${title}`);
    return false;
  }
}

async function stop() {
  if (process.exitCode) console.log(logs());
  await Promise.all([browser.close(), stopNodes()]);
}

/** Runs steps that build on each other, until one fails. */
export async function run(steps) {
  try {
    for (const [title, step] of Object.entries(steps)) if (!await passes(title, step)) break;
  } finally {
    await stop();
  }
}

/** Runs independent cases in one cluster and one tab. `--only` selects some of them. */
export async function runCases(setUp, cases) {
  try {
    const chosen = Object.entries(cases).filter(([title]) => new RegExp(options.only).test(title));
    assert.ok(chosen.length > 0, `No case matches ${options.only}.`);
    if (!await passes('Setup', setUp)) return;
    for (const [title, step] of chosen) {
      const hasPassed = await passes(title, step);
      await page.unrouteAll();
      if (!hasPassed) await page.reload();
    }
  } finally {
    await stop();
  }
}

export async function open(node) {
  assert.equal((await page.goto(`${node.url}/ui`)).status(), 200);
  const paint = await page.evaluate(() => new Promise(resolve => new PerformanceObserver(list => {
    for (const entry of list.getEntriesByName('first-contentful-paint')) resolve(entry.startTime);
  }).observe({ type: 'paint', buffered: true })));
  console.log(`First contentful paint: ${Math.round(paint)} ms`);
}

export const named = (role, name) => page.getByRole(role, { name, exact: true });
export const card = name => named('region', name);

const shows = async (pattern, within = page.locator('main')) => pattern.test((await within.innerText()).replace(/\s+/g, ' '));
export const see = (pattern, within) => until(`the page shows ${pattern}`, () => shows(pattern, within));

/** An open key does not update by itself, and a replica may be late. */
export const readUntil = pattern => until(`the key shows ${pattern}`, async () => await shows(pattern) || press('Read again'));

// The tests have no mouse, and reach each control with the Tab key.
async function reach(locator) {
  const element = await locator.elementHandle();
  for (let presses = 0; presses < 100; presses++) {
    const key = await element.evaluate(target => target !== document.activeElement
      && (document.activeElement.compareDocumentPosition(target) & Node.DOCUMENT_POSITION_FOLLOWING ? 'Tab' : 'Shift+Tab'));
    if (!key) return;
    await page.keyboard.press(key);
  }
  assert.fail(`The Tab key does not reach ${locator}.`);
}

export async function press(name, role = 'button') {
  await reach(named(role, name));
  await page.keyboard.press(role === 'checkbox' ? 'Space' : 'Enter');
}

/** Presses a button, and waits for its result. */
export async function act(name, result) {
  await press(name);
  await see(result, named('status', 'Result'));
}

export async function type(label, text) {
  await reach(page.getByLabel(label, { exact: true }));
  await page.keyboard.press('Control+A');
  await (text ? page.keyboard.insertText(text) : page.keyboard.press('Delete'));
}

export async function choose(label, option) {
  const select = named('combobox', label);
  await reach(select);
  const distance = await select.evaluate((list, text) => [...list].findIndex(({ value }) => value === text) - list.selectedIndex, option);
  for (let step = 0; step < Math.abs(distance); step++) await page.keyboard.press(distance > 0 ? 'ArrowDown' : 'ArrowUp');
  assert.equal(await select.inputValue(), option);
}

export async function confirm(name) {
  await type(`Type ${name} to confirm`, name);
  await page.keyboard.press('Enter');
  await page.locator('dialog').waitFor({ state: 'detached' });
}

const heading = view => see(new RegExp(`^${view}$`), page.locator('h1'));

export async function go(view) {
  await press(new RegExp(`^${view}( \\d|$)`), 'link');
  await heading(view);
}

/** Follows a bookmark. */
export async function jump(view, rest = '') {
  await page.evaluate(hash => new Promise(resolve => {
    if (location.hash === hash) resolve();
    addEventListener('hashchange', () => resolve(), { once: true });
    location.hash = hash;
  }), `#/${view.toLowerCase()}${rest}`);
  await heading(view);
}
