import t from 'tap';
import { findByJsonPath, parseJsonPath } from './json-path.ts';
import { compareVersions } from './version-order.ts';

const object = {
  metadata: { labels: { 'a.b/c': 'x' } },
  rules: [{ 'a.b/c': 1, hosts: ['x', 'y'] }],
  items: [{ n: 1 }, { n: 2 }, { n: 3 }],
  conditions: [
    { type: 'Ready', status: 'False' },
    { type: 'Done', status: 'True', count: 3 },
  ],
};

const rows: [string, unknown[]][] = [
  ['.items[0].n', [1]],
  ['.items[-1].n ', [3]],
  ['.items[*].n', [1, 2, 3]],
  ['.items[1:].n', [2, 3]],
  ['.metadata.labels.a\\.b/c', ['x']],
  [".metadata.labels['a.b/c']", ['x']],
  ['.conditions[?(@.type=="Done")].status', ['True']],
  [".conditions[?(@.type=='Ready')].status", ['False']],
  ['.conditions[?(.type=="Done")].status', ['True']],
  ['.conditions[?(@.count>2)].type', ['Done']],
  ['.conditions[?(@.count)].type', ['Done']],
  ['.rules[?(@.a\\.b/c == 1)].hosts[0]', ['x']],
  ['.rules[?(@.hosts[0]=="x")].hosts[?(@!="x")]', ['y']],
  [".metadata.labels['a\\.b/c']", ['x']],
  ['.items[].n', [1]],
  ['.items[2, 0].n', [3, 1]],
  [".conditions[0]['status','type']", ['False', 'Ready']],
  ['..count', [3]],
  ['.no.such', []],
  ['.items.n', []],
  ['.constructor', []],
];

void t.test('findByJsonPath finds the values of printer columns, and parseJsonPath refuses invalid paths', (t) => {
  for (const [path, expected] of rows) {
    const parsed = parseJsonPath(path);
    t.strictSame(parsed && findByJsonPath(object, parsed), expected, path);
  }
  for (const bad of ['items', '.a[', '.a[b]', '.a[?(b)]', '.a[?()]', '.a[?(@.b[?(@.c)])]'])
    t.equal(parseJsonPath(bad), undefined, bad);
  t.end();
});

void t.test('steps that reach a value in several ways find it once', (t) => {
  const deep = (depth: number): unknown => (depth === 0 ? 'x' : [deep(depth - 1)]);
  t.strictSame(findByJsonPath(deep(60), parseJsonPath('[0,0,-1]'.repeat(60))!), ['x']);
  t.equal(findByJsonPath(deep(60), parseJsonPath('..[0]'.repeat(30))!).length, 31);
  t.end();
});

void t.test('compareVersions sorts GA before beta before alpha, and newer versions first within each', (t) => {
  const order = ['v10', 'v2', 'v1', 'v11beta2', 'v10beta3', 'v3beta1', 'v12alpha1', 'v11alpha2', 'foo1', 'foo10'];
  t.strictSame([...order].reverse().sort(compareVersions), order);
  t.end();
});
