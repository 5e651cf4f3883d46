/** `cluster.apply(file)` stores the same objects as `kubectl apply -f file`, and refuses the same files. */
import { createRequire } from 'node:module';
import { join } from 'node:path';
import t from 'tap';
import type * as library from '../../library/types.ts';
import { buildOnce, execute, kubectlBinaries } from '../../testing/local-cluster.ts';
import { skipUnlessInstalled } from '../../testing/peers.ts';

t.setTimeout(900_000); // busy machines are slow

buildOnce();
const { startCluster } = createRequire(import.meta.url)('../../dist/library.cjs') as typeof library;

const map = (rest: string, metadata = 'name: x'): string =>
  `apiVersion: v1\nkind: ConfigMap\nmetadata: {${metadata}}\n${rest}\n`;
const pod = (container: string, spec = ''): string =>
  `apiVersion: v1\nkind: Pod\nmetadata: {name: x}\nspec:\n  containers: [{name: main, image: busybox, ${container}}]\n  ${spec}\n`;
const json = (name: string): string =>
  JSON.stringify({ apiVersion: 'v1', kind: 'ConfigMap', metadata: { name }, data: { a: '}' } });
const anything = (spec: string): string =>
  `apiVersion: example.com/v1\nkind: Any\nmetadata: {name: x}\nspec:\n  ${spec}\n`;
const values =
  '0400 0644 0o17 -017 0X1F 0b11 -0b11 08 09.5 1_000 0_7 +_1 +1 -0 1e3 1E+3 .5 -.5 1. 1.0 no Off y N nO e3 1e . + 1.2.3 1:30 2026-01-02 ' +
  '2026-01-02T03:04:05Z 1e999 0x 0xg 0x1FFFFFFFFFFFFFFFF 100m = ._5 _1 NaN';

const files: Readonly<Record<string, string | Buffer>> = {
  values: anything(
    values
      .split(' ')
      .map((text, i) => `v${i}: ${text}`)
      .join('\n  '),
  ),
  keys: anything('{on: a, 010: b, 1.5: c, "no": d, 2026-01-02: e}'),
  tags: anything('list: [!!str 1, !!int "2", !!float 3, !!binary aGk=, !own 4]'),
  merges: anything('a: &l {p: 1, q: 1}\n  b: {<<: *l, p: 2}\n  c: {p: 2, <<: *l}\n  d: {<<: [{p: 3}, *l]}'),
  'many aliases': anything(`a: &a 1\n  b: [${'*a, '.repeat(300)}]`),
  'loose indentation': anything('a: [\n  1,\n2\n]\n  b: "one\ntwo"\n  c: {\n"d": \'e\'\n}\n  f: "g"# comment'),
  blocks: anything('a: |+\n    x\n\n  b: >-\n    x\n    y\n  c: |\n    ---\n    z'),
  'octal mode': pod('', 'volumes: [{name: key, secret: {secretName: key, defaultMode: 0400}}]'),
  '`no` as a boolean': map('immutable: no'),
  '`no` as a string': map('data: {a: no}'),
  'number as a string': map('data: {a: 1}'),
  'number as a label': map('', 'name: x, labels: {a: 1}'),
  'number as a quantity': pod('resources: {limits: {cpu: 0.5, memory: 1e9}}'),
  'empty values': map('data:\n  a:\n  b: c', 'name: x, labels: null, creationTimestamp: null, namespace: ""'),
  'empty label': map('', 'name: x, labels: {a: null}'),
  'empty fields': pod('env: null, resources: null, args: []', 'volumes:'),
  'a key twice': map('data: {a: b, a: c}'),
  'a duplicate env variable': pod('env: [{name: A, value: b}, {name: A, value: c}]'),
  'a port twice': pod('ports: [{containerPort: 80, name: a}, {containerPort: 80, name: b}]'),
  'unknown field': map('dta: {a: b}'),
  'an unknown field and a duplicate env variable': pod('imag: a, env: [{name: A}, {name: A}]'),
  'saved by kubectl get': map(
    'data: {a: b}',
    'name: x, uid: 0b0e1c1e-0000-4000-8000-000000000000, resourceVersion: "7"',
  ),
  'generated name': map('', 'generateName: x'),
  'typed list': 'apiVersion: v1\nkind: ConfigMapList\nitems: [{metadata: {name: x}}]',
  'JSON stream': `${json('x')}\n${json('z')}`,
  separators: `---\n# none\n--- # comment\n${map('')}...\n---\n`,
  Windows: Buffer.from(`\ufeff${map('data:\n  a: |\n    b\n    ü')}`.replaceAll('\n', '\r\n'), 'utf16le'),
  template: map('data:\n  a: {{ .Values.a }}'),
  tabs: map('data:\n\ta: b'),
  'no objects': '# none\n',
};

const definition = {
  apiVersion: 'apiextensions.k8s.io/v1',
  kind: 'CustomResourceDefinition',
  metadata: { name: 'anys.example.com' },
  spec: {
    group: 'example.com',
    scope: 'Namespaced',
    names: { plural: 'anys', kind: 'Any' },
    versions: [
      {
        name: 'v1',
        served: true,
        storage: true,
        schema: { openAPIV3Schema: { type: 'object', 'x-kubernetes-preserve-unknown-fields': true } },
      },
    ],
  },
};

void t.test('cluster.apply parses manifests like kubectl', { skip: skipUnlessInstalled('kubectl') }, async (t) => {
  const cluster = await startCluster({ controllers: false });
  t.teardown(() => cluster.stop());
  await cluster.apply(definition);
  await cluster.waitFor(definition, 'Established');
  const empty = await cluster.snapshot();
  const stored = async () => {
    const lists = await Promise.all(
      ['configmaps', 'pods', 'anys'].map((kind) => cluster.list(kind, { namespace: 'default' })),
    );
    return lists.flat().map(({ metadata: { name, labels }, ...rest }) => ({ name, labels, ...rest }));
  };
  const dir = t.testdir(files);
  for (const name of Object.keys(files)) {
    const args = ['--kubeconfig', cluster.kubeconfig, 'apply', '-f', join(dir, name)];
    const { code, stderr } = await execute(kubectlBinaries()[0] ?? '', args, { env: { HOME: dir } });
    const theirs = code === 0 ? await stored() : 'refused';
    await cluster.restore(empty);
    let why = '';
    const ours = await cluster
      .apply(join(dir, name))
      .then(stored, (error: Error) => ((why = error.message), 'refused'));
    await cluster.restore(empty);
    t.strictSame(ours, theirs, `${name}: ${code === 0 ? 'stored' : 'refused'}`, { stderr, why });
  }
});
