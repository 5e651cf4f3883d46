import { chmodSync, existsSync, readFileSync, statSync } from 'node:fs';
import { join } from 'node:path';
import { fileURLToPath } from 'node:url';
import t from 'tap';
import { eventually } from '../../testing/eventually.ts';
import { openBrowser } from './open-browser.ts';

void t.test("the browser's arguments do not contain the secret URL", async (t) => {
  const browser = join(
    t.testdir({ browser: '#!/bin/sh\necho "$@" > "$0.new"; mv "$0.new" "$0.arguments"\n' }),
    'browser',
  );
  chmodSync(browser, 0o755);
  t.equal(await openBrowser('http://127.0.0.1:1/#link=secret', { BROWSER: browser }), true);
  await eventually('the browser has started', () => existsSync(`${browser}.arguments`));
  const words = readFileSync(`${browser}.arguments`, 'utf8').trim();
  t.notMatch(words, /secret/);
  t.match(readFileSync(fileURLToPath(words), 'utf8'), 'url=http://127.0.0.1:1/#link=secret"');
  t.equal(statSync(fileURLToPath(words)).mode & 0o077, 0);
});
