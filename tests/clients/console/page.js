'use strict';
// What a person does with the page of `quorumd console`, in a browser: node page.js PART URL. Each part prints its name.
// Where something has to happen to the cluster meanwhile, it prints what, and waits for a line on standard input.
const assert = require('assert');
const readline = require('readline');
const { chromium } = require('playwright-core');

const [part, url] = process.argv.slice(2);
const patience = 30000;
const answers = readline.createInterface({ input: process.stdin })[Symbol.asyncIterator]();
const have = async (what) => {
  console.log(what);
  await answers.next();
};

const row = (page, name) => page.locator('#tree li', { has: page.getByText(name, { exact: true }) }).last();
const view = (page, name) => page.getByRole('link', { name, exact: true }).click();
const shown = (page, text) => page.locator('#details pre', { hasText: text }).waitFor({ timeout: patience });
const state = (page, text) => page.locator('#state', { hasText: text }).waitFor({ timeout: patience });

/** Keys and values that are markup stay text, and the page could not make elements of text if it tried. */
async function markup(page) {
  await row(page, 'markup/').click();
  const name = '<img src=x onerror=alert(1)>';
  await row(page, name).click();
  await shown(page, '<script>alert(2)</script><b>bold</b>');
  await page.locator('.history td', { hasText: '<script>' }).waitFor();
  await page.getByText('Hex', { exact: true }).click();
  await shown(page, '3c 73 63 72 69 70 74 3e');
  assert.strictEqual(await page.locator('#view-keys :is(img, script, b, iframe, a)').count(), 0);
  const refused = await page.evaluate(() => {
    try {
      document.body.insertAdjacentHTML('beforeend', '<i id="made"></i>');
    } catch (why) {
      return why.name;
    }
    return document.getElementById('made') ? 'made' : 'nothing';
  });
  assert.strictEqual(refused, 'TypeError');
  await view(page, 'Cluster');
  await page.locator('#prefixes th', { hasText: '<b>busy/' }).waitFor({ timeout: patience });
  await page.locator('#clients td', { hasText: '<b>agent' }).waitFor({ timeout: patience });
}

/** A folder of 100,000 keys is read a hundred at a time. */
async function many(page) {
  let bytes = 0;
  page.on('response', async (r) => {
    if (r.url().includes('/api/tree')) bytes += (await r.body().catch(() => '')).length;
  });
  const folder = row(page, 'bulk/');
  await page.locator('#tree li', { hasText: 'bulk/' }).locator('.count', { hasText: '100,000' }).waitFor({ timeout: patience });
  await folder.click();
  const inside = page.locator('#tree ul[role=group] li:not(.more)');
  await inside.nth(99).waitFor();
  assert.strictEqual(await inside.count(), 100);
  await page.getByText('Show more (99,900 keys left)').click();
  await inside.nth(199).waitFor();
  assert.ok(bytes < 100000, `the tree read ${bytes} bytes`);
  await page.fill('#search', 'Y099999');
  await page.locator('#found button', { hasText: 'bulk/key099999' }).click();
  await shown(page, 'value 99999');
  assert.strictEqual(await page.locator('#found button').count(), 1);
}

/** Without --write there is no button for a change, and a page that asks all the same is refused. */
async function reading(page) {
  await row(page, 'greeting').click();
  await shown(page, 'hello');
  for (const name of ['Edit', 'Delete', 'New key', 'Make leader'])
    assert.strictEqual(await page.getByRole('button', { name }).count(), 0, name);
  const ask = (what) => page.evaluate((path) => fetch(path, { method: 'POST', body: 'x' }).then((r) => r.status), what);
  assert.strictEqual(await ask('api/put?key=greeting&seen=0'), 403);
  assert.strictEqual(await ask('api/delete?key=greeting&seen=0'), 403);
  assert.strictEqual(await ask('api/transfer?to=n1'), 403);
}

async function writing(page) {
  const button = (name) => page.getByRole('button', { name, exact: true });
  await button('New key').click();
  await page.getByLabel('Key', { exact: true }).fill('made/here ä');
  await page.getByLabel('Value', { exact: true }).fill('one');
  await button('Create').click();
  await shown(page, 'one');
  await button('Edit').click();
  await page.getByLabel('New value').fill('two');
  await button('Save').click();
  await shown(page, 'two');
  await page.locator('.history td', { hasText: 'one' }).waitFor({ timeout: patience });

  // Somebody else is faster.
  await button('Edit').click();
  await page.getByLabel('New value').fill('three');
  await have('put made/here ä');
  await button('Save').click();
  await page.locator('.message', { hasText: 'changed meanwhile' }).waitFor({ timeout: patience });
  await button('Cancel').click();
  await shown(page, 'by somebody else');

  await button('Delete').click();
  await button('Delete it').click();
  await page.getByText('The key does not exist').waitFor({ timeout: patience });

  await view(page, 'Cluster');
  const leads = () => page.locator('.leads th').textContent();
  const before = await leads();
  await page.getByRole('button', { name: /^Make n. the leader$/ }).first().click();
  await page.waitForFunction((name) => {
    const now = document.querySelector('.leads th')?.textContent;
    return now && now !== name;
  }, before, { timeout: patience });
}

/** Everything without a pointer, and always with a visible focus. */
async function keyboard(page) {
  const press = async (...keys) => {
    for (const key of keys) await page.keyboard.press(key);
  };
  const at = () => page.evaluate(() => document.activeElement.innerText || document.activeElement.id);
  await press('Tab');
  assert.strictEqual(await at(), 'Cluster');
  await press('Enter');
  await page.locator('#members').waitFor();
  await press('/');
  assert.strictEqual(await at(), 'search');
  await press('ArrowDown');
  await press('End', 'Home');
  while (!(await at()).startsWith('markup/')) await press('ArrowDown');
  const ring = await page.evaluate(() => getComputedStyle(document.activeElement.firstElementChild).outlineStyle);
  assert.strictEqual(ring, 'solid');
  await press('ArrowRight');
  await page.locator('#tree ul[role=group] li').first().waitFor();
  await press('ArrowRight', 'Enter');
  await shown(page, '<script>');
  await press('ArrowLeft', 'ArrowLeft');
  assert.strictEqual(await page.locator('#tree ul[role=group]').count(), 0);
  await press('/');
  assert.strictEqual(await at(), 'search');
  await page.keyboard.type('greet');
  await page.locator('#found button', { hasText: 'greeting' }).waitFor({ timeout: patience });
  await press('ArrowDown', 'Enter');
  await shown(page, 'hello');
  await view(page, 'Cluster');
  await page.getByRole('slider', { name: /^Writes/ }).focus();
  await press('ArrowLeft');
  await page.locator('#writes .when', { hasText: 'at ' }).waitFor();
  const unnamed = await page.evaluate(() => {
    const named = (e) => e.getAttribute('aria-label') || e.labels?.length || e.textContent.trim();
    return [...document.querySelectorAll('button, input, textarea, [role=slider]')].filter((e) => !named(e)).length;
  });
  assert.strictEqual(unnamed, 0);
}

/** The page stays useful while the cluster does not: without its leader, without a majority, and afterwards. */
async function leader(page) {
  await state(page, 'All 3 members serve');
  const lost = await page.locator('.leads th').textContent();
  await have('kill the leader');
  await page.locator('.trouble', { hasText: `${lost} does not answer` }).waitFor({ timeout: patience });
  await state(page, '2 of 3 members serve');
  assert.notStrictEqual(await page.locator('.leads th').textContent(), lost);
  await row(page, 'greeting').click();
  await shown(page, 'hello');
  await have('kill the leader');
  await state(page, 'No leader');
  await page.locator('.trouble.stops', { hasText: '1 of 3 voters answer' }).waitFor({ timeout: patience });
  await page.getByText('These are the keys of one member').waitFor({ timeout: patience });
  await page.getByRole('button', { name: 'Show revision' }).first().waitFor();
  await have('start them');
  await state(page, 'All 3 members serve');
  await page.locator('.trouble').waitFor({ state: 'detached', timeout: patience });
  await have('end the console');
  await state(page, 'The console has ended');
}

/** A key's page names the clients that watch it, and their members. */
async function watchers(page) {
  await row(page, 'greeting').click();
  await page.locator('.watchers li', { hasText: /127\..*keys that begin with greet, on n2/ }).waitFor();
}

/** Every view and every choice in it has an address, which a reload and the browser's history keep. */
async function addresses(page) {
  await row(page, 'deep/').click();
  await row(page, 'a&b=c #ä').click();
  await page.getByRole('button', { name: /^Compare with/ }).click();
  for (const reloads of [false, true]) {
    if (reloads) await page.reload();
    await page.locator('.difference ins').waitFor();
    assert.deepStrictEqual(await page.locator('.difference :is(ins, del)').allTextContents(), ['-   "b": 2,\n', '+   "b": 3,\n']);
    await page.locator('#tree [aria-selected=true]', { hasText: 'a&b=c' }).waitFor();
  }
  assert.match(page.url(), /revision=\d+&from=\d+$/); // a later put does not change it
  await page.getByRole('button', { name: 'Show it now' }).click();
  await page.getByRole('link', { name: /left$/ }).click();
  await page.reload();
  await page.locator('#leases-list a', { hasText: /of 1.h left/ }).waitFor();
  await page.locator('#leases-details a', { hasText: 'deep/er/a&b=c' }).click();
  await shown(page, '"b":3');
  await page.goBack();
  await page.locator('#leases-details h3').waitFor();
  await view(page, 'Users');
  await view(page, '<b>zoe');
  await page.locator('#users-details a', { hasText: 'reader' }).click();
  await page.getByText('read: every key that begins with deep/').waitFor();
  await view(page, 'Cluster');
  await page.waitForFunction(() => {
    const rows = [...document.querySelectorAll('#members tr')].map((r) => [...r.cells].map((cell) => cell.textContent));
    const watches = [...document.querySelectorAll('#members-head th')].findIndex((th) => th.textContent === 'Watches');
    return rows.every((r) => /^127\..*:\d+$/.test(r[2])) && rows.map((r) => r[watches]).join() === '0,1,0';
  });
}

/** Both texts can be read back from their difference, whatever they are. */
async function differences(page) {
  const wrong = await page.evaluate(async () => {
    const { compare } = await import('./difference.js');
    const text = (most) => Array.from({ length: Math.random() * most }, () => 'abc'[Math.floor(Math.random() * 3)]);
    const without = (lines, sign) => lines.filter((l) => l.sign !== sign).map((l) => l.text).join();
    const pairs = Array.from({ length: 2000 }, (_, i) => [text(i < 5 ? 900 : 8), text(i < 5 ? 900 : 8)]);
    const long = Array.from({ length: 30000 }, (_, i) => `line ${i}`);
    const far = compare(long, long.with(1, 'x').with(-2, 'y')).filter((l) => l.sign !== ' ');
    if (far.map((l) => l.sign + l.text).join() !== '-line 1,+x,-line 29998,+y') return far;
    if (compare(long, []) !== null) return 'no bound';
    return pairs.find(([a, b]) => without(compare(a, b), '+') !== a.join() || without(compare(a, b), '-') !== b.join());
  });
  assert.strictEqual(wrong, undefined);
}

/** An edit keeps the line ends of the value. */
async function ends(page) {
  await row(page, 'windows').click();
  await page.getByRole('button', { name: 'Edit', exact: true }).click();
  await page.getByLabel('New value').fill('a\nc\n');
  await page.getByRole('button', { name: 'Save', exact: true }).click();
  await shown(page, 'c');
}

/** Among a hundred copies, the good one comes last, a filter finds it, and a phone needs no scrolling to the side. */
async function links(page) {
  await view(page, 'Links');
  await page.locator('#links-summary', { hasText: '100 cut off, 1 good' }).waitFor();
  const rows = page.locator('#links tr');
  assert.strictEqual(await rows.count(), 101);
  assert.match(await rows.last().textContent(), /^a<b>\/good\d+.scopy from shop/);
  assert.match(await page.locator('#sites tr').textContent(), /^shop.*\d+\.\d+\.\d+$/);
  await page.setViewportSize({ width: 375, height: 700 });
  assert.ok(await page.evaluate(() => document.documentElement.scrollWidth <= 375));
  await page.fill('#links-filter', 'SHOP');
  assert.strictEqual(await rows.count(), 1);
}

/** The panel appears with the first keyspace, and has the busiest and the largest of many. */
async function keyspaces(page) {
  const asked = page.waitForResponse(/api\/keyspaces/);
  await view(page, 'Cluster');
  await asked;
  assert.ok(await page.locator('#keyspaces-panel').isHidden());
  await have('tenants');
  await page.locator('#keyspaces-summary', { hasText: 'of 14 keyspaces' }).waitFor();
  const cell = (name, column) => page.locator('#keyspaces tr', { hasText: name }).locator(`td:nth-of-type(${column})`);
  await cell('large', 4).filter({ hasText: /^\d{3}.KiB$/ }).waitFor();
  await cell('busy', 1).filter({ hasText: /[1-9]/ }).waitFor();
  assert.ok((await page.locator('#keyspaces tr').count()) <= 10);
  await page.setViewportSize({ width: 375, height: 700 });
  await page.waitForFunction(() => document.documentElement.scrollWidth <= 375);
}

const parts = { addresses, ends, differences, watchers, markup, many, reading, writing, keyboard, keyspaces, links, leader };

(async () => {
  // Chromium's own sandbox does not run as root, nor in most containers. It shows only what this test wrote.
  const browser = await chromium.launch({ executablePath: process.env.CHROMIUM, chromiumSandbox: false });
  try {
    const page = await browser.newPage({ viewport: { width: 1300, height: 900 } });
    const wrong = [];
    page.on('pageerror', (why) => wrong.push(why.message));
    page.on('dialog', (d) => wrong.push(`a dialog: ${d.message()}`) && d.dismiss());
    page.on('request', (r) => r.url().startsWith(url) || wrong.push(`it asks ${r.url()}`));
    page.setDefaultTimeout(patience);
    await page.goto(`${url}#/keys`);
    await row(page, 'greeting').waitFor();
    await parts[part](page);
    assert.deepStrictEqual(wrong, []);
    console.log(`${part}: good`);
  } finally {
    await browser.close();
    process.stdin.destroy();
  }
})().catch((why) => {
  console.error(why);
  process.exit(1);
});
