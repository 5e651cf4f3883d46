import { X509Certificate } from 'node:crypto';
import { mkdtempSync, readFileSync, rmSync, writeFileSync } from 'node:fs';
import { tmpdir } from 'node:os';
import { join } from 'node:path';
import t from 'tap';
import { seededRandom } from '../../../base/random.ts';
import { shiftWallClock } from '../../../base/time/wall-clock-shift.ts';
import { layoutOf } from '../layout/layout.ts';
import { parseClusterConfig } from '../config/cluster-config.ts';
import { clockWarning, ensurePki } from './cluster-pki.ts';

void t.test('ensurePki replaces empty certificates, and throws an error that names a damaged CA', async (t) => {
  const dataDir = mkdtempSync(join(tmpdir(), 'kuorum-pki-'));
  t.teardown(() => rmSync(dataDir, { recursive: true, force: true }));
  const layout = layoutOf({ ...parseClusterConfig('replicas: 1', 'c'), dataDir });
  const file = (name: string): string => join(layout.pkiDir, name);
  t.ok((await ensurePki(layout)).includes('admin'));
  t.strictSame(await ensurePki(layout), [], 'nothing to do');
  writeFileSync(file('admin.crt'), '');
  writeFileSync(file('scheduler.key'), '');
  t.strictSame(await ensurePki(layout), ['admin', 'scheduler']);
  rmSync(file('admin.key'));
  t.strictSame(await ensurePki(layout), ['admin']);
  t.match(readFileSync(file('admin.crt'), 'utf8'), /BEGIN CERTIFICATE/);
  writeFileSync(file('etcd-ca.crt'), '');
  await t.rejects(ensurePki(layout), { message: /pki: etcd-ca\.crt\. Restore/ });
  rmSync(file('ca.key'));
  await t.rejects(ensurePki(layout), { message: /pki: ca\.key, etcd-ca\.crt\. Restore/ });
});

// the next test shifts this process's wall clock
t.teardown(() => shiftWallClock(0));

void t.test(
  'after a start with a wrong clock, certificates are valid at both the wrong and the right time',
  async (t) => {
    const dataDir = mkdtempSync(join(tmpdir(), 'kuorum-pki-'));
    t.teardown(() => rmSync(dataDir, { recursive: true, force: true }));
    const layout = layoutOf({ ...parseClusterConfig('{replicas: 1, nodes: {count: 0}}', 'c'), dataDir });
    const isValid = (): boolean => {
      const { validFrom, validTo } = new X509Certificate(readFileSync(join(layout.pkiDir, 'admin.crt')));
      return Date.parse(validFrom) <= Date.now() && Date.now() < Date.parse(validTo);
    };
    const random = seededRandom(1);
    for (let round = 0; round < 10; round++) {
      rmSync(layout.pkiDir, { recursive: true, force: true });
      await ensurePki(layout, false);
      const days = (round % 2 === 0 ? 1 : -1) * (1 + random.below(3 ** (round >> 1) * 30));
      shiftWallClock(days * 86_400_000);
      await ensurePki(layout, false);
      const whileWrong = { isValid: isValid(), warns: clockWarning(layout) !== undefined };
      shiftWallClock(0);
      t.strictSame([whileWrong, isValid()], [{ isValid: true, warns: days < 0 }, true], `${days} days`);
    }
  },
);

void t.test('no name in tls.extraNames breaks the next check of the certificates', async (t) => {
  const names = [
    'k8s.example.com:6443',
    '10.0.0.1:6443',
    '10.0.0.256',
    '*.example.com',
    '.a.b',
    'A.b.',
    'FD00::1',
    'fd00::',
  ];
  const yaml = JSON.stringify({ replicas: 1, nodes: { count: 0 }, tls: { extraNames: names } });
  const layout = layoutOf({ ...parseClusterConfig(yaml, 'c'), dataDir: t.testdir() });
  await ensurePki(layout, false);
  t.strictSame(await ensurePki(layout, false), []);
});
