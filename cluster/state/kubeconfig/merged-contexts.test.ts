import {
  cpSync,
  existsSync,
  lstatSync,
  mkdirSync,
  mkdtempSync,
  readFileSync,
  renameSync,
  rmSync,
  statSync,
  symlinkSync,
  writeFileSync,
} from 'node:fs';
import { tmpdir } from 'node:os';
import { join } from 'node:path';
import t from 'tap';
import { layoutOf, type Layout } from '../layout/layout.ts';
import { parseClusterConfig } from '../config/cluster-config.ts';
import { ensurePki } from '../pki/cluster-pki.ts';
import { changeKubeconfig, kubeconfigPaths, placeToWrite } from './kubeconfig-place.ts';
import { mergeKubeconfig, mergedText, removeMerged, renewKubeconfigs } from './merged-contexts.ts';

const dir = mkdtempSync(join(tmpdir(), 'kuorum-merged-'));
t.teardown(() => rmSync(dir, { recursive: true, force: true }));

async function cluster(name: string, port: number): Promise<Layout> {
  const layout = layoutOf({ ...parseClusterConfig(`port: ${port}`, 'c.yaml'), dataDir: join(dir, name) });
  await ensurePki(layout);
  return layout;
}

void t.test('a merged kubeconfig context gets renewed certificates, and is removed with its cluster', async (t) => {
  const layout = await cluster('one', 7000);
  const file = join(dir, 'home', 'config');
  t.strictSame(await mergeKubeconfig(layout, { file }), { file, name: 'kuorum' });
  t.equal(statSync(file).mode & 0o777, 0o600);
  const merged = readFileSync(file, 'utf8');
  rmSync(join(layout.pkiDir, 'admin.crt'));
  await ensurePki(layout);
  renewKubeconfigs(layout);
  t.not(readFileSync(file, 'utf8'), merged);
  const certificate = /client-certificate-data: (.*)/;
  t.equal(
    certificate.exec(readFileSync(file, 'utf8'))?.[1],
    certificate.exec(readFileSync(layout.kubeconfig, 'utf8'))?.[1],
  );

  const other = await cluster('two', 8000);
  await t.rejects(
    mergeKubeconfig(other, { file }),
    /"kuorum" is the cluster at https:\/\/127\.0\.0\.1:7000 there.*--context/,
  );
  await mergeKubeconfig(other, { file, context: 'second' });
  t.strictSame(await removeMerged(layout), []);
  t.notMatch(readFileSync(file, 'utf8'), 'https://127.0.0.1:7000');
  t.match(readFileSync(file, 'utf8'), /current-context: second/);
  t.strictSame(await removeMerged(other), []);
  t.notMatch(readFileSync(file, 'utf8'), 'https://127');
});

void t.test('a context belongs to a moved data folder, but not to a copy', async (t) => {
  const original = await cluster('original', 7000);
  const file = join(dir, 'home', 'of-original');
  await mergeKubeconfig(original, { file });
  cpSync(original.dataDir, join(dir, 'copy'), { recursive: true });
  await removeMerged(await cluster('copy', 7000));
  t.match(readFileSync(file, 'utf8'), '127.0.0.1:7000');
  renameSync(original.dataDir, join(dir, 'moved'));
  await mergeKubeconfig(await cluster('original', 8000), { file, context: 'new' });
  await removeMerged(await cluster('moved', 7000));
  t.strictSame(readFileSync(file, 'utf8').match(/127.0.0.1:\d+/g), ['127.0.0.1:8000']);
});

void t.test('kubeconfigPaths matches kubectl, and placeToWrite picks the first existing file', (t) => {
  const first = join(dir, 'first');
  const second = join(dir, 'second');
  t.strictSame(kubeconfigPaths({ HOME: '/home/me' }), ['/home/me/.kube/config']);
  const paths = kubeconfigPaths({ KUBECONFIG: `${first}::${second}:${first}` });
  t.strictSame(paths, [first, second]);
  t.equal(placeToWrite(paths), second);
  writeFileSync(first, '');
  t.equal(placeToWrite(paths), first);
  t.end();
});

void t.test('changeKubeconfig follows a symlink, releases its lock, and fails if the file is locked', (t) => {
  const folder = join(dir, 'linked');
  mkdirSync(folder);
  const real = join(folder, 'real');
  const link = join(folder, 'config');
  writeFileSync(real, 'a: b\n');
  symlinkSync(real, link);
  t.equal(
    changeKubeconfig(link, () => 'c: d\n'),
    true,
  );
  t.equal(readFileSync(real, 'utf8'), 'c: d\n');
  t.throws(() =>
    changeKubeconfig(link, () => {
      throw new Error('no');
    }),
  );
  t.notOk(existsSync(`${link}.lock`));
  writeFileSync(`${link}.lock`, '');
  t.throws(() => changeKubeconfig(link, () => ''), /another program is changing this kubeconfig: .*config\.lock/);
  t.end();
});

void t.test('changeKubeconfig creates the target of a dangling symlink, and refuses a loop', (t) => {
  const link = join(dir, 'dangling');
  symlinkSync('target', link);
  changeKubeconfig(link, () => 'a: b\n');
  t.ok(lstatSync(link).isSymbolicLink());
  t.equal(readFileSync(join(dir, 'target'), 'utf8'), 'a: b\n');
  symlinkSync('loop', join(dir, 'loop'));
  t.throws(() => changeKubeconfig(join(dir, 'loop'), () => 'a: b\n'), { code: 'ELOOP' });
  t.end();
});

void t.test('mergeKubeconfig refuses an unusable file or name, and leaves the file unchanged', async (t) => {
  const layout = await cluster('refusing', 7100);
  const file = join(dir, 'unusable');
  for (const [text, message] of [
    ['users:\n\t- name: a\n', /unusable: Tabs .* at line 2$/],
    ['users: &e []\ncontexts: *e\n', /unusable: contexts is a YAML alias/],
    ['current-context: &c a\ncontexts:\n- name: *c\n', /unusable: Unresolved alias/],
    ['apiVersion: v1\nkind: Pod\n', /unusable: this is not a kubeconfig: its kind is Pod$/],
  ] as const) {
    writeFileSync(file, text);
    await t.rejects(mergeKubeconfig(layout, { file }), { name: 'UserError', message });
    t.equal(readFileSync(file, 'utf8'), text);
  }
  for (const context of ['', 'a\nb'])
    await t.rejects(mergeKubeconfig(layout, { file, context }), /--context needs a name/);
});

void t.test('mergedText says that kubectl uses the cluster only if it does', async (t) => {
  const layout = await cluster('told', 7200);
  const earlier = join(dir, 'earlier');
  const merged = await mergeKubeconfig(layout, { file: join(dir, '.kube', 'config') });
  const text = (HOME: string, ...paths: string[]): string =>
    mergedText(layout, merged, { HOME, KUBECONFIG: paths.join(':') });
  t.match(text(dir), /^kubectl now uses this cluster/);
  t.match(text(dir, earlier, merged.file), /^kubectl now uses this cluster/);
  t.match(text(dir, earlier), /^Added .*\nkubectl does not read .*`unset KUBECONFIG`$/);
  t.match(text(join(dir, 'other')), /^Added .*\nkubectl does not read .*`export KUBECONFIG=.*config`$/);
  writeFileSync(earlier, 'current-context: prod\n');
  t.match(text(dir, earlier, merged.file), /^Added .*\nAnother file .*`kubectl config use-context kuorum`$/);
  await mergeKubeconfig(await cluster('namesake', 7300), { file: earlier });
  t.match(text(dir, earlier, merged.file), /^Added .*\nAnother file .*`unset KUBECONFIG`$/);
});

void t.test('mergeKubeconfig skips the own kubeconfig of another cluster in KUBECONFIG', async (t) => {
  const other = t.testdir({ 'cluster.json': '{}', kubeconfig: '' });
  const file = join(dir, 'mine');
  t.intercept(process, 'env', { value: { ...process.env, KUBECONFIG: `${other}/kubeconfig:${file}` } });
  t.hasStrict(await mergeKubeconfig(await cluster('exam', 7400), {}), { file });
});
