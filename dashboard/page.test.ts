import { fileURLToPath } from 'node:url';
import { build } from 'esbuild';
import { chromium, type WebSocketRoute } from 'playwright-core';
import t from 'tap';
import { eventually } from '../testing/eventually.ts';
import { findPeer, skipUnlessInstalled } from '../testing/peers.ts';
import type { LogLine } from './model/log-lines.ts';
import { linkPrefix, type FromPage, type TopicName } from './model/messages.ts';
import type { TableRequest } from './model/tables.ts';

t.setTimeout(300_000); // busy machines are slow

const lineOf = (at: string, text: string): LogLine => ({ at, text, pod: 'web', container: 'app' });

void t.test('the page', { skip: skipUnlessInstalled('chromium') }, async (t) => {
  const entryPoints = [fileURLToPath(new URL('page/main.tsx', import.meta.url))];
  const { outputFiles } = await build({ entryPoints, bundle: true, write: false });
  const browser = await chromium.launch({ executablePath: findPeer('chromium'), args: ['--no-sandbox'] });
  t.teardown(() => browser.close());
  const page = await browser.newPage({ timezoneId: 'Asia/Kolkata' });
  const lines = [lineOf('2026-01-01T12:00:00.000000001Z', 'first')];
  const lists = ['facts', 'tables', 'containers', 'conditions', 'events', 'owners', 'children'].map((name) => [
    name,
    [],
  ]);
  const answers: Partial<Record<TopicName, unknown>> = {
    logs: { lines, failures: [] },
    object: { link: { kind: 'pods' }, brief: { text: '' }, yaml: 'a', labels: {}, ...Object.fromEntries(lists) },
    draft: { differences: [{ path: 'a' }] },
  };
  const sockets: WebSocketRoute[] = [];
  let draft: unknown;
  let tableId = 0;
  let tableFrom = 0;
  let isDown = false;
  await page.route(/./, (route) => route.fulfill({ contentType: 'text/html', body: '<body></body>' }));
  await page.routeWebSocket(/./, (socket) => {
    if (isDown) {
      void socket.close();
      return;
    }
    sockets.push(socket);
    socket.onMessage((text) => {
      const message = JSON.parse(String(text)) as FromPage;
      if ('more' in message && message.id === tableId) tableFrom = (message.more as TableRequest).from;
      if (!('open' in message && message.open in answers)) return;
      if (message.open === 'draft') draft = message.input;
      if (message.open === 'table') tableId = message.id;
      socket.send(JSON.stringify({ id: message.id, value: answers[message.open] }));
    });
    socket.send(JSON.stringify({ welcome: { key: 'k' } }));
  });
  await page.goto(`http://localhost/#${linkPrefix}secret`);
  await page.addScriptTag({ content: outputFiles[0]?.text });
  const click = (name: string) => page.getByRole('button', { name }).click();

  await t.test('the logs use local time, and repeat no line after a reconnect', async (t) => {
    await page.evaluate("location.hash = '#/object/pods/shop/web?tab=logs'");
    t.equal(await page.locator('time').textContent(), '17:30:00');
    lines.push(lineOf('2026-01-01T12:00:01.000000001Z', 'second'));
    await sockets[0]?.close();
    const shown = page.locator('.lines span');
    await eventually('each line is shown once', async () => (await shown.allTextContents()).join() === 'first,second');
  });

  await t.test('a table shows times as ages, also in the count of restarts', async (t) => {
    const at = new Date(Date.now() - 20.5 * 3_600_000).toISOString();
    const columns = [{ name: 'Name' }, { name: 'Restarts' }, { name: 'Last Seen', type: 'time' }];
    const rows = [{ uid: 'u', namespace: 'shop', name: 'web', cells: ['web', `3 (${at} ago)`, at] }];
    answers.table = { columns, emptyColumns: [], rows, from: 0, total: 1, matching: 1, isComplete: true };
    await page.evaluate("location.hash = '#/list/pods'");
    t.match(await page.locator('tr:has(time)').textContent(), /3 \(20h ago\)20h/);
    await page.goBack();
  });

  await t.test('the editor applies the text that it shows, and then closes', async (t) => {
    await click('Edit');
    for (const text of ['b', 'c']) {
      await page.locator('.cm-content').fill(text);
      await click('Review the change');
    }
    await click('Apply');
    await page.locator('.edit').waitFor({ state: 'detached' });
    t.hasStrict(draft, { wish: { yaml: 'c', original: 'a' }, isDryRun: false });
  });

  await t.test('new namespaces and kinds appear without a reload', async (t) => {
    answers.kinds = ['Gateway', 'Policy', 'Mailbox'].map((kind) => ({ id: kind, kind, isCustom: true }));
    answers.namespaces = ['fresh'];
    await page.evaluate("location.hash = '#/'");
    await page.locator('option', { hasText: 'fresh' }).waitFor({ state: 'attached' });
    t.strictSame(await page.locator('nav section a').allTextContents(), ['Gateways', 'Policies', 'Mailboxes']);
  });

  await t.test('an open list is retried after it loses its permission', async () => {
    await page.evaluate("location.hash = '#/list/pods'");
    await page.locator('tr:has(time)').waitFor();
    const id = tableId;
    sockets
      .at(-1)
      ?.send(JSON.stringify({ id, error: { code: 403, message: 'User "ann" cannot list resource "pods"' } }));
    await eventually('the retry', () => tableId > id);
    await page.locator('tr:has(time)').waitFor();
  });

  await t.test('the first column shows a time as an age too', async (t) => {
    const at = new Date(Date.now() - 20.5 * 3_600_000).toISOString();
    const columns = [{ name: 'Last Seen', type: 'time' }];
    const rows = [{ uid: 'e', namespace: 'shop', name: 'web.1', cells: [at] }];
    answers.table = { columns, emptyColumns: [], rows, from: 0, total: 100, matching: 100, isComplete: true };
    await page.evaluate("location.hash = '#/list/events'");
    t.equal(await page.locator('[data-uid=e] a').textContent(), '20h');
  });

  await t.test('a list asks for its first rows after a short scroll to the top', async () => {
    await page.addStyleTag({ content: '.scroller { height: 300px; overflow: auto }' });
    for (const from of [20, 5, 0]) {
      await page.evaluate(`document.querySelector('.scroller').scrollTo(0, ${(from + 15) * 30})`);
      await eventually(`the request for row ${from}`, () => tableFrom === from);
    }
  });

  await t.test('the filter box follows the address', async (t) => {
    await page.evaluate("location.hash = '#/list/events?q=web'");
    await page.getByText('100 of 100').waitFor();
    t.equal(await page.locator('#filter').inputValue(), 'web');
  });

  await t.test('the menu stays open when more kinds unfold', async (t) => {
    answers.kinds = [{ id: 'leases', kind: 'Lease' }];
    await page.evaluate("location.hash = '#/'");
    await click('Menu');
    await page.getByText('1 more kinds').click();
    t.equal(await page.locator('[data-menu=open]').count(), 1);
    await page.getByText('Leases').click();
    t.equal(await page.locator('[data-menu=open]').count(), 0);
  });

  await t.test('a change fails while the page is disconnected, and is not sent later', async (t) => {
    await page.evaluate("location.hash = '#/object/pods/shop/web?tab=edit'");
    await click('Review the change');
    await page.locator('.differences').waitFor();
    isDown = true;
    await sockets.at(-1)?.close();
    await page.locator('.lost').waitFor();
    await click('Apply');
    await page.getByText('nothing was changed').waitFor();
    isDown = false;
    await page.locator('.lost').waitFor({ state: 'detached' });
    await page.evaluate("location.hash = '#/list/events'");
    await page.locator('[data-uid=e]').waitFor();
    t.hasStrict(draft, { isDryRun: true });
  });

  await t.test('Apply is disabled while its change has no answer', async (t) => {
    await page.evaluate("location.hash = '#/object/pods/shop/web?tab=edit'");
    await click('Review the change');
    await page.locator('.differences').waitFor();
    delete answers.draft;
    await click('Apply');
    t.ok(await page.getByRole('button', { name: 'Apply' }).isDisabled());
  });
});
