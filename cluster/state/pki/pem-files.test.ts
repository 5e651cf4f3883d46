import { mkdtempSync, readdirSync, rmSync, writeFileSync } from 'node:fs';
import { tmpdir } from 'node:os';
import { join } from 'node:path';
import { setImmediate } from 'node:timers/promises';
import t from 'tap';
import { silentLog } from '../../../base/log.ts';
import type { Layout } from '../layout/layout.ts';
import { createCa } from '../../../base/crypto/certificate.ts';
import { readPair, writePair } from './pem-files.ts';
import { renewedPair } from './renewed-pair.ts';

void t.test('a reader gets a certificate with its own key at every step of a renewal', async (t) => {
  const dir = mkdtempSync(join(tmpdir(), 'kuorum-pki-'));
  t.teardown(() => rmSync(dir, { recursive: true, force: true }));
  const pairs = await Promise.all(['a', 'b', 'c', 'd'].map((name) => createCa(name, 1)));
  await writePair(dir, 'one', pairs[0]!, false);
  const seen = new Set();
  for (const pair of pairs.slice(1)) {
    const done = writePair(dir, 'one', pair, true).then(() => true);
    while (!(await Promise.race([done, setImmediate(false)]))) seen.add(JSON.stringify(readPair(dir, 'one')));
  }
  const whole = pairs.map(({ cert, key }) => JSON.stringify({ cert, key }));
  t.strictSame([...seen], whole);
  t.strictSame(readdirSync(dir).sort(), ['one.crt', 'one.key']);

  writeFileSync(join(dir, 'one.key'), pairs[0]!.key);
  t.throws(() => readPair(dir, 'one'), { message: /one\.key is missing or damaged/ });
});

void t.test('a component that starts between the writes of key and certificate gets the new pair', async (t) => {
  const dir = mkdtempSync(join(tmpdir(), 'kuorum-pki-'));
  t.teardown(() => rmSync(dir, { recursive: true, force: true }));
  const [old, renewed] = await Promise.all([createCa('old', 1), createCa('new', 1)]);
  await writePair(dir, 'one', { cert: old.cert, key: renewed.key }, false);
  writeFileSync(join(dir, 'one.next'), renewed.cert);
  const tls = await renewedPair({ pkiDir: dir } as Layout, 'one', silentLog);
  t.hasStrict(tls, { cert: renewed.cert, key: renewed.key });
});
