import { fileURLToPath } from 'node:url';
import { build } from 'esbuild';
import { chromium } from 'playwright-core';
import type { WebSocketRoute } from 'playwright-core';
import t from 'tap';
import { eventually } from '../testing/eventually.ts';
import { findPeer, skipUnlessInstalled } from '../testing/peers.ts';
import type { LogLine } from './model/log-lines.ts';
import { linkPrefix } from './model/messages.ts';
import type { FromPage } from './model/messages.ts';

t.setTimeout(300_000); // busy machines are slow

const contents = `
  import { h, render } from 'preact';
  import { begin } from './live.ts';
  import { LogsView } from './views/logs.tsx';
  begin();
  render(h(LogsView, { kind: 'pods', namespace: 'shop', name: 'web' }), document.body);`;

const lineOf = (at: string, text: string): LogLine => ({ at, text, pod: 'web', container: 'app' });

void t.test('LogsView uses local time and repeats no line', { skip: skipUnlessInstalled('chromium') }, async (t) => {
  const resolveDir = fileURLToPath(new URL('page', import.meta.url));
  const { outputFiles } = await build({ stdin: { contents, resolveDir }, bundle: true, write: false });
  const browser = await chromium.launch({ executablePath: findPeer('chromium'), args: ['--no-sandbox'] });
  t.teardown(() => browser.close());
  const page = await browser.newPage({ timezoneId: 'Asia/Kolkata' });
  const lines = [lineOf('2026-01-01T12:00:00.000000001Z', 'first')];
  const sockets: WebSocketRoute[] = [];
  await page.route(/./, (route) => route.fulfill({ contentType: 'text/html', body: '<body></body>' }));
  await page.routeWebSocket(/./, (socket) => {
    sockets.push(socket);
    socket.onMessage((text) => {
      const message = JSON.parse(String(text)) as FromPage;
      if ('open' in message) socket.send(JSON.stringify({ id: message.id, value: { lines, failures: [] } }));
    });
    socket.send(JSON.stringify({ welcome: { key: 'k' } }));
  });
  await page.goto(`http://localhost/#${linkPrefix}secret`);
  await page.addScriptTag({ content: outputFiles[0]?.text });
  t.equal(await page.locator('time').textContent(), '17:30:00', 'it shows local time');

  lines.push(lineOf('2026-01-01T12:00:01.000000001Z', 'second'));
  await sockets[0]?.close();
  const shown = page.locator('.lines span');
  await eventually('each line is shown once', async () => (await shown.allTextContents()).join() === 'first,second');
  t.pass('it repeats no line after a reconnect');
});
