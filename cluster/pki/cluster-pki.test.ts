import { mkdtempSync, readFileSync, rmSync, writeFileSync } from 'node:fs';
import { tmpdir } from 'node:os';
import { join } from 'node:path';
import t from 'tap';
import { layoutOf } from '../layout/layout.ts';
import { parseClusterConfig } from '../config/cluster-config.ts';
import { ensurePki } from './cluster-pki.ts';

void t.test('ensurePki replaces empty certificates, and names a damaged authority', async (t) => {
  const dataDir = mkdtempSync(join(tmpdir(), 'kuorum-pki-'));
  t.teardown(() => rmSync(dataDir, { recursive: true, force: true }));
  const layout = layoutOf({ ...parseClusterConfig('replicas: 1', 'c'), dataDir });
  const file = (name: string): string => join(layout.pkiDir, name);
  t.ok((await ensurePki(layout)).includes('admin'));
  t.strictSame(await ensurePki(layout), [], 'nothing to do');
  writeFileSync(file('admin.crt'), '');
  writeFileSync(file('scheduler.key'), '');
  t.strictSame(await ensurePki(layout), ['admin', 'scheduler']);
  t.match(readFileSync(file('admin.crt'), 'utf8'), /BEGIN CERTIFICATE/);
  writeFileSync(file('etcd-ca.crt'), '');
  await t.rejects(ensurePki(layout), { message: /etcd-ca\.crt or its key is damaged\. Restore/ });
});
