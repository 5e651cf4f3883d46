import { join } from 'node:path';
import t from 'tap';
import { skipUnlessInstalled } from '../testing/peers.ts';
import { readManifests } from './read-manifests.ts';

const namesOf = async (...manifests: readonly (string | object)[]): Promise<string[]> =>
  (await readManifests(manifests, () => {})).map(
    ({ source, object }) => `${source}${object.kind} ${object.metadata.name}`,
  );
const pod = (name: string): string => `apiVersion: v1\nkind: Pod\nmetadata: {name: ${name}}\n`;
const json = (name: string): string =>
  JSON.stringify({ apiVersion: 'v1', kind: 'Pod', metadata: { name, x: '"}' } }, null, 1);

void t.test('readManifests reads files, folders and objects in order', async (t) => {
  const dir = t.testdir({
    'b.yaml': `---\n---\n${pod('one')}--- # next\n${pod('two')}`,
    'a.json': json('s'),
    'README.md': 'no manifest',
    'below.yaml': { 'c.yaml': 'not read' },
  });
  const a = join(dir, 'a.json');
  const b = join(dir, 'b.yaml');
  const object = { apiVersion: 'v1', kind: 'Namespace', metadata: { name: 'n' } };
  const inB = [`${b}: Pod one`, `${b}: Pod two`];
  t.strictSame(await namesOf(object, dir, b), ['Namespace n', `${a}: Pod s`, ...inB, ...inB]);
});

void t.test('readManifests splits lists and JSON streams into objects', async (t) => {
  const cases = {
    List: `{"apiVersion":"v1","kind":"List","items":[${json('a')},${json('b')}]}`,
    'typed list': 'apiVersion: v1\nkind: PodList\nitems: [{metadata: {name: a}}, {metadata: {name: b}}]',
    'JSON stream': `${json('a')}\n${json('b')}\n`,
    'JSON without newlines': json('a') + json('b'),
    'JSON and YAML': `${json('a')}\n---\n${pod('b')}`,
    'concatenated files with BOMs': `\ufeff${pod('a')}---\r\n\ufeff${pod('b')}`,
    'a BOM before the document separator': `${pod('a')}\ufeff---\n\ufeff# b\n${pod('b')}`,
    'JSON with BOMs': `\ufeff${json('a')}\ufeff${json('b')}`,
    'UTF-16': Buffer.from(`\ufeff${pod('a')}---\r\n${pod('b')}`, 'utf16le'),
  };
  const dir = t.testdir(cases);
  for (const path of Object.keys(cases).map((name) => join(dir, name))) {
    t.strictSame(await namesOf(path), [`${path}: Pod a`, `${path}: Pod b`], path);
  }
});

void t.test('readManifests names the file that it refuses', async (t) => {
  const dir = t.testdir({
    empty: {},
    'comment.yaml': '# nothing\n',
    'kind.yaml': 'apiVersion: v1\nmetadata: {name: x}\n',
    'second.yaml': `${pod('a')}---\na: b\n`,
    'item.yaml': 'apiVersion: v1\nkind: List\nitems: [{kind: Pod}]',
    'broken.yaml': `${pod('a')}---\na: b: c\n`,
    'pasted.yaml': pod('a').replace(' ', '\u00a0'),
    'name.yaml': pod('no'),
    'base.yaml': 'apiVersion: kustomize.config.k8s.io/v1beta1\nkind: Kustomization\n',
  });
  const cases: Readonly<Record<string, RegExp>> = {
    none: /none: no such file or folder$/,
    empty: /empty has no \.yaml, \.yml or \.json files$/,
    'comment.yaml': /comment\.yaml: no objects to apply$/,
    'kind.yaml': /kind\.yaml: kind is missing in the object x$/,
    'second.yaml': /second\.yaml: document 2: apiVersion and kind are missing$/,
    'item.yaml': /item\.yaml: item 1: apiVersion is missing$/,
    'broken.yaml': /broken\.yaml: yaml: line 5: /,
    'pasted.yaml': /pasted\.yaml: yaml: line 1: .* \(the file has non-breaking spaces\)$/,
    'name.yaml': /name\.yaml: Pod: metadata\.name is parsed as false; quote it$/,
    'base.yaml': /base\.yaml: a Kustomization is built only from a file named kustomization\.yaml$/,
  };
  for (const [name, message] of Object.entries(cases)) await t.rejects(namesOf(join(dir, name)), { message }, name);
  await t.rejects(namesOf({ kind: 'Pod' }), { message: 'apiVersion is missing' });
});

void t.test('readManifests builds a kustomization', { skip: skipUnlessInstalled('kubectl') }, async (t) => {
  const dir = t.testdir({
    good: { 'kustomization.yaml': 'namePrefix: shop-\nresources: [a.yaml]\n', 'a.yaml': pod('a'), 'b.yaml': pod('b') },
    bad: { 'kustomization.yml': 'resources: [absent.yaml]\n', 'a.yaml': pod('a') },
  });
  const good = join(dir, 'good');
  t.strictSame(await namesOf(good, join(good, 'kustomization.yaml')), [`${good}: Pod shop-a`, `${good}: Pod shop-a`]);
  await t.rejects(namesOf(join(dir, 'bad')), /absent\.yaml/);
  const path = process.env['PATH'];
  t.teardown(() => void (process.env['PATH'] = path));
  process.env['PATH'] = dir;
  await t.rejects(namesOf(good), /good is a kustomization\. Install kustomize or kubectl/);
});
