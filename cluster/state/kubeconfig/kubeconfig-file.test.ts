import { createPrivateKey } from 'node:crypto';
import { mkdtempSync, readFileSync, rmSync, writeFileSync } from 'node:fs';
import { tmpdir } from 'node:os';
import { join } from 'node:path';
import t from 'tap';
import { parse, stringify } from 'yaml';
import { systemClock } from '../../../base/clock.ts';
import { layoutOf } from '../layout/layout.ts';
import { parseClusterConfig } from '../config/cluster-config.ts';
import { ensurePki } from '../pki/cluster-pki.ts';
import { readPair } from '../pki/pem-files.ts';
import { hasLostContext, kubeconfigFor, maybeRestoreContext, writeKubeconfig } from './kubeconfig-file.ts';

void t.test('certificates that are not yet valid are replaced, and the kubeconfig is updated', async (t) => {
  const dataDir = mkdtempSync(join(tmpdir(), 'kuorum-pki-'));
  t.teardown(() => rmSync(dataDir, { recursive: true, force: true }));
  const layout = layoutOf({ ...parseClusterConfig('', 'cluster.yaml'), dataDir });
  await ensurePki(layout);
  writeKubeconfig(layout);
  const edited = `${readFileSync(layout.kubeconfig, 'utf8')}# mine\n`;
  writeFileSync(layout.kubeconfig, edited);
  writeKubeconfig(layout);
  t.equal(readFileSync(layout.kubeconfig, 'utf8'), edited, 'a working kubeconfig is not rewritten');
  t.strictSame(await ensurePki(layout), []);

  t.teardown(() => Object.assign(systemClock, { machineMs: () => Date.now() }));
  Object.assign(systemClock, { machineMs: () => Date.now() - 10 * 86_400_000 });
  t.ok((await ensurePki(layout)).includes('admin'));
  writeKubeconfig(layout);
  t.not(readFileSync(layout.kubeconfig, 'utf8'), edited);
});

void t.test('the kubeconfig’s key is an EC PRIVATE KEY block, and a key in the old format is converted', async (t) => {
  const dataDir = mkdtempSync(join(tmpdir(), 'kuorum-pki-'));
  t.teardown(() => rmSync(dataDir, { recursive: true, force: true }));
  const layout = layoutOf({ ...parseClusterConfig('', 'cluster.yaml'), dataDir });
  await ensurePki(layout);
  writeKubeconfig(layout);
  const text = readFileSync(layout.kubeconfig, 'utf8');
  const data = parse(text).users[0].user['client-key-data'];
  const pem = Buffer.from(data, 'base64').toString();
  t.match(pem, /^-----BEGIN EC PRIVATE KEY-----\n/);
  const { key } = readPair(layout.pkiDir, 'admin');
  t.ok(createPrivateKey(pem).equals(createPrivateKey(key)));

  const edited = `${text}# mine\n`;
  writeFileSync(layout.kubeconfig, edited.replace(data, Buffer.from(key).toString('base64')));
  writeKubeconfig(layout);
  t.equal(readFileSync(layout.kubeconfig, 'utf8'), edited, 'the user’s edits are kept');
});

void t.test('a lost sa.pub is recreated from the private key sa.key', async (t) => {
  const dataDir = mkdtempSync(join(tmpdir(), 'kuorum-pki-'));
  t.teardown(() => rmSync(dataDir, { recursive: true, force: true }));
  const layout = layoutOf({ ...parseClusterConfig('', 'cluster.yaml'), dataDir });
  await ensurePki(layout);
  const [key, publicKey] = ['sa.key', 'sa.pub'].map((name) => join(layout.pkiDir, name)) as [string, string];
  const before = [readFileSync(key, 'utf8'), readFileSync(publicKey, 'utf8')];
  rmSync(publicKey);
  await ensurePki(layout);
  t.strictSame([readFileSync(key, 'utf8'), readFileSync(publicKey, 'utf8')], before);
});

void t.test('a renewal keeps the user’s namespace and contexts, but replaces invalid YAML', async (t) => {
  const layout = layoutOf({ ...parseClusterConfig('{replicas: 1, nodes: {count: 0}}', 'c'), dataDir: t.testdir() });
  await ensurePki(layout, false);
  const afterRenewal = async (text: string): Promise<unknown> => {
    writeFileSync(layout.kubeconfig, text);
    await ensurePki(layout, false, ['admin']);
    writeKubeconfig(layout, false);
    return parse(readFileSync(layout.kubeconfig, 'utf8'));
  };
  const fresh = () => parse(kubeconfigFor(layout, 'admin'));
  const { contexts } = fresh();
  contexts[0].context.namespace = 'shop';
  contexts.push({ name: 'other', context: { cluster: 'other', user: 'jane' } });
  t.strictSame(await afterRenewal(stringify({ ...fresh(), contexts })), { ...fresh(), contexts });
  t.strictSame(await afterRenewal(`${stringify(fresh())}[`), fresh());
});

void t.test('no repair of the kubeconfig loses the credentials of another cluster', async (t) => {
  const layout = layoutOf({ ...parseClusterConfig('{replicas: 1, nodes: {count: 0}}', 'c'), dataDir: t.testdir() });
  await ensurePki(layout, false);
  const fresh = parse(kubeconfigFor(layout, 'admin'));
  const cluster = { name: 'prod', cluster: { server: 'https://prod.test' } };
  const user = { name: 'jane', user: { token: 'secret' } };
  const whole = {
    ...fresh,
    'current-context': 'prod',
    clusters: [cluster, ...fresh.clusters],
    users: [user, ...fresh.users],
  };
  const edited = { name: 'kuorum', cluster: { server: 'https://localhost:6443', 'insecure-skip-tls-verify': true } };
  for (const edit of [{ clusters: [cluster, edited] }, { clusters: [cluster] }, { users: [user] }]) {
    writeFileSync(layout.kubeconfig, stringify({ ...whole, ...edit }));
    writeKubeconfig(layout, false);
    t.strictSame(parse(readFileSync(layout.kubeconfig, 'utf8')), whole);
  }
  const invalid = stringify(whole).replace(layout.balancerUrl, '"');
  writeFileSync(layout.kubeconfig, invalid);
  writeKubeconfig(layout, false);
  t.equal(readFileSync(`${layout.kubeconfig}.invalid`, 'utf8'), invalid);
});

void t.test('a lost current context is restored, and the user’s contexts stay', async (t) => {
  const layout = layoutOf({ ...parseClusterConfig('{replicas: 1, nodes: {count: 0}}', 'c'), dataDir: t.testdir() });
  await ensurePki(layout, false);
  const fresh = parse(kubeconfigFor(layout, 'admin'));
  const alice = { name: 'alice', context: { cluster: 'kuorum', user: 'alice' } };
  const whole = { ...fresh, contexts: [alice, ...fresh.contexts] };
  for (const [edit, isLost] of [
    [{ contexts: [alice] }, true],
    [{ 'current-context': '' }, true],
    [{ 'current-context': 'alice', contexts: [alice] }, false],
    [{ 'current-context': 'in-another-file' }, false],
  ] as const) {
    writeFileSync(layout.kubeconfig, stringify({ ...whole, ...edit }));
    t.equal(hasLostContext(layout), isLost);
    maybeRestoreContext(layout);
    t.strictSame(parse(readFileSync(layout.kubeconfig, 'utf8')), isLost ? whole : { ...whole, ...edit });
  }
  const edited = { ...whole, contexts: [{ name: layout.config.name, context: { user: 'viewer' } }] };
  writeFileSync(layout.kubeconfig, stringify({ ...edited, 'current-context': '' }));
  maybeRestoreContext(layout);
  t.strictSame(parse(readFileSync(layout.kubeconfig, 'utf8')), edited, 'an edited context keeps its user');
});

void t.test('a kubeconfig stays as an editor has saved it, unless it names another server', async (t) => {
  const layout = layoutOf({ ...parseClusterConfig('', 'cluster.yaml'), dataDir: t.testdir() });
  await ensurePki(layout);
  const text = kubeconfigFor(layout, 'admin');
  const afterUp = (saved: string): string => {
    writeFileSync(layout.kubeconfig, saved);
    writeKubeconfig(layout);
    return readFileSync(layout.kubeconfig, 'utf8');
  };
  const edits = ['"$&"', "'$&'", '$& # mine'].map((form) => text.replace(layout.balancerUrl, form));
  for (const saved of [...edits, text.replaceAll('\n', '\r\n'), `\uFEFF${text}`]) t.equal(afterUp(saved), saved);
  for (const form of ['$&0', '"$&', 'https://127.0.0.1:1 # was $& before'])
    t.equal(afterUp(text.replace(layout.balancerUrl, form)), text, form);
  t.equal(afterUp(text.replace('server:', 'sever:')), text);
  t.equal(afterUp(text.replace(/(?<=client-key-data: )\S+/, 'Z2FyYmFnZQ==')), text);
});
