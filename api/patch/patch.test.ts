import t from 'tap';
import { countCalls } from '../../base/testing/effort.ts';
import { deepEqual } from '../meta/deep-equal.ts';
import { StatusError } from '../meta/status.ts';
import { typeOf } from '../schema/schema.ts';
import { readTestdata } from '../testdata/read-testdata.ts';
import { applyPatch, parsePatch } from './apply-patch.ts';
import { applyMergePatch } from './json-merge.ts';
import { CustomKind } from '../crd/custom-kind.ts';
import { applyJsonPatch, operationsMax } from './json-patch.ts';
import { applyStrategicPatch } from './strategic.ts';

type Json = Record<string, unknown>;
const pod = 'io.k8s.api.core.v1.Pod';

/** Removes nulls, as the server does when it decodes the result of a patch. */
const withoutNulls = (value: unknown): unknown => {
  if (Array.isArray(value)) return value.map(withoutNulls);
  if (value === null || typeof value !== 'object') return value;
  return Object.fromEntries(
    Object.entries(value)
      .filter(([, v]) => v !== null)
      .map(([k, v]) => [k, withoutNulls(v)]),
  );
};

void t.test('strategic patches have the same results as in apimachinery 0.36', (t) => {
  interface Case {
    kind: string;
    original: Json;
    patch: Json;
    result?: Json;
    error?: string;
  }
  for (const { kind, original, patch, result, error } of readTestdata<Case[]>('../testdata/strategic-patches.json')) {
    const name = typeOf(kind === 'Deployment' ? 'apps' : '', 'v1', kind) as string;
    const title = JSON.stringify(patch).slice(0, 100);
    if (error !== undefined) t.throws(() => applyStrategicPatch(original, patch, name), { message: error }, title);
    else t.ok(deepEqual(withoutNulls(applyStrategicPatch(original, patch, name)), withoutNulls(result)), title);
  }
  t.end();
});

void t.test('a strategic merge patch merges lists by key and applies its directives', (t) => {
  const containers = [{ name: 'a', image: '1', args: ['x'] }, { name: 'b' }];
  const live = { spec: { containers, nodeSelector: { x: 'y' }, volumes: [{ name: 'v', emptyDir: {} }] } };
  const cases: [name: string, patch: Json, result: Json][] = [
    [
      'merge by name',
      { containers: [{ name: 'b', image: '2' }] },
      { containers: [containers[0], { name: 'b', image: '2' }] },
    ],
    ['new items first', { containers: [{ name: 'c' }] }, { containers: [{ name: 'c' }, ...containers] }],
    ['$patch: delete', { containers: [{ name: 'a', $patch: 'delete' }] }, { containers: [{ name: 'b' }] }],
    ['$patch: replace a list', { containers: [{ name: 'z' }, { $patch: 'replace' }] }, { containers: [{ name: 'z' }] }],
    ['$patch: replace a map', { nodeSelector: { $patch: 'replace', q: 'r' } }, { nodeSelector: { q: 'r' } }],
    ['$patch: delete a map', { nodeSelector: { $patch: 'delete' } }, { nodeSelector: {} }],
    ['null', { nodeSelector: null }, { nodeSelector: undefined }],
    [
      '$setElementOrder',
      { '$setElementOrder/containers': [{ name: 'b' }, { name: 'a' }] },
      { containers: [containers[1], containers[0]] },
    ],
    [
      '$retainKeys',
      { volumes: [{ name: 'v', $retainKeys: ['name', 'hostPath'], hostPath: { path: '/x' } }] },
      { volumes: [{ name: 'v', hostPath: { path: '/x' } }] },
    ],
    [
      'lists without a key are replaced',
      { containers: [{ name: 'a', args: ['y'] }] },
      { containers: [{ name: 'a', image: '1', args: ['y'] }, { name: 'b' }] },
    ],
  ];
  for (const [name, patch, result] of cases) {
    const spec = applyStrategicPatch(live, { spec: patch }, pod)['spec'] as Json;
    for (const key of Object.keys(result)) t.strictSame(spec[key], result[key], name);
  }
  t.strictSame(live.spec.containers, containers, 'the input object is not mutated');
  const finalizers = { metadata: { finalizers: ['a/b', 'c/d'] } };
  const deletes = { metadata: { '$deleteFromPrimitiveList/finalizers': ['a/b'] } };
  t.strictSame(applyStrategicPatch(finalizers, deletes, pod), { metadata: { finalizers: ['c/d'] } });
  t.end();
});

void t.test('a merge patch drops null fields inside lists, and keeps null items, as in Kubernetes', (t) => {
  const patch = { list: [{ limits: { cpu: null }, name: 'a' }, null, [{ gone: null }]] };
  t.strictSame(applyMergePatch({ list: [1] }, patch), { list: [{ limits: {}, name: 'a' }, null, [{}]] });
  t.end();
});

void t.test('merge patches follow RFC 7386', (t) => {
  // the RFC's appendix A
  const cases: [target: unknown, patch: unknown, result: unknown][] = [
    [{ a: 'b' }, { a: 'c' }, { a: 'c' }],
    [{ a: 'b' }, { b: 'c' }, { a: 'b', b: 'c' }],
    [{ a: 'b' }, { a: null }, {}],
    [{ a: ['b'] }, { a: 'c' }, { a: 'c' }],
    [{ a: { b: 'c' } }, { a: { b: 'd', c: null } }, { a: { b: 'd' } }],
    [
      ['a', 'b'],
      ['c', 'd'],
      ['c', 'd'],
    ],
    [{ a: 'foo' }, 'bar', 'bar'],
    [{ e: null }, { a: 1 }, { e: null, a: 1 }],
    [[1, 2], { a: 'b', c: null }, { a: 'b' }],
    [{}, { a: { bb: { ccc: null } } }, { a: { bb: {} } }],
  ];
  for (const [target, patch, result] of cases)
    t.strictSame(applyMergePatch(target, patch), result, JSON.stringify(patch));
  const hostile = JSON.parse('{"__proto__":{"polluted":1},"constructor":{"x":1}}') as unknown;
  const merged = applyMergePatch({}, hostile) as object;
  t.strictSame(Object.keys(merged), ['__proto__', 'constructor']);
  t.equal(({} as { polluted?: unknown }).polluted, undefined);
  t.end();
});

void t.test('applyJsonPatch applies valid patches, and refuses invalid ones with a status code', (t) => {
  const document = { a: [1, 2], b: { c: 'd' } };
  t.strictSame(
    applyJsonPatch(document, [
      { op: 'add', path: '/a/-', value: 3 },
      { op: 'remove', path: '/b/c' },
    ]),
    { a: [1, 2, 3], b: {} },
  );
  const codeOf = (patch: unknown): number | undefined => {
    try {
      applyJsonPatch(document, patch);
    } catch (error) {
      if (error instanceof StatusError) return error.code;
      throw error;
    }
    return undefined;
  };
  const cases: [name: string, patch: unknown, code: number][] = [
    ['a patch that is not a list', {}, 400],
    ['failed test', [{ op: 'test', path: '/b/c', value: 'x' }], 422],
    ['remove of a missing path', [{ op: 'remove', path: '/x' }], 422],
    ['add below a missing parent', [{ op: 'add', path: '/x/y', value: 1 }], 422],
    ['unknown operation', [{ op: 'bogus', path: '/a' }], 422],
    ['null instead of an operation', [null], 422],
    ['a path through __proto__', [{ op: 'add', path: '/__proto__/x', value: 1 }], 422],
    [
      'too many operations',
      Array.from({ length: operationsMax + 1 }, () => ({ op: 'test', path: '/b/c', value: 'd' })),
      413,
    ],
    [
      'copies that keep doubling the document',
      Array.from({ length: 60 }, () => ({ op: 'copy', from: '/a', path: '/a/-' })),
      422,
    ],
  ];
  for (const [name, patch, code] of cases) t.equal(codeOf(patch), code, name);
  t.strictSame(document, { a: [1, 2], b: { c: 'd' } }, 'the input document is not mutated');
  t.end();
});

void t.test('a JSON patch reads an absent member as null, like evanphx/json-patch v4', (t) => {
  const document = { a: { 'x/y': 1 }, list: [{}] };
  const patched = (op: string, path: string, value: unknown): unknown =>
    applyJsonPatch(document, [{ op, path, value }]);
  t.strictSame(patched('replace', '/a/b', 2), { ...document, a: { 'x/y': 1, b: 2 } });
  t.strictSame(patched('replace', '/a/x~1y', 2), { ...document, a: { 'x/y': 2 } });
  t.strictSame(patched('replace', '/list/-1/b', 2), { ...document, list: [{ b: 2 }] });
  t.strictSame(patched('test', '/a/b', null), document);
  for (const [op, path, value] of [
    ['test', '/a/b', 1],
    ['test', '/a/x~1y', null],
    ['test', '/b/c', null],
    ['replace', '/b/c', 1],
    ['replace', '/list/1', 1],
  ] as const) {
    t.throws(() => patched(op, path, value), { code: 422 }, `${op} ${path}`);
  }
  t.end();
});

void t.test('parsePatch parses the body, and applyPatch checks the result against the kind’s schema', (t) => {
  const gvk = { group: '', version: 'v1', kind: 'ConfigMap' };
  const current = { apiVersion: 'v1', kind: 'ConfigMap', metadata: { name: 'x' }, data: { a: 'b' } };
  const bytes = (text: string): Uint8Array => new TextEncoder().encode(text);
  const { object, warnings } = applyPatch(current, parsePatch(bytes('{"data":{"c":"d"},"foo":1}'), 'merge'), gvk);
  t.strictSame(object['data'], { a: 'b', c: 'd' });
  t.strictSame(warnings, ['unknown field "foo"']);
  t.throws(() => parsePatch(bytes('{'), 'merge'), { message: 'error decoding patch: unexpected end of JSON input' });
  t.throws(() => applyPatch(current, { kind: 'merge', value: { data: { c: 1 } } }, gvk), {
    message: /cannot unmarshal number into Go struct field ConfigMap.data of type string/,
  });
  t.end();
});

void t.test('a negative index in a JSON patch counts from the end, like in Kubernetes', async (t) => {
  const list = { list: [{ a: 1 }, { a: 2 }, { a: 3 }], '-1': 'a key' };
  const patched = (...patch: object[]): unknown => (applyJsonPatch(list, patch) as typeof list).list.map(({ a }) => a);
  t.strictSame(patched({ op: 'remove', path: '/list/-1' }), [1, 2]);
  t.strictSame(patched({ op: 'replace', path: '/list/-3/a', value: 9 }), [9, 2, 3]);
  t.strictSame(patched({ op: 'add', path: '/list/-1', value: { a: 4 } }), [1, 2, 3, 4]);
  t.strictSame(patched({ op: 'add', path: '/list/-2', value: { a: 4 } }), [1, 2, 4, 3]);
  t.strictSame(patched({ op: 'copy', from: '/list/-1', path: '/list/0' }), [3, 1, 2, 3]);
  t.strictSame(patched({ op: 'move', from: '/list/0', path: '/list/-1' }), [2, 3, 1]);
  t.throws(() => patched({ op: 'remove', path: '/list/-4' }), { code: 422 });
  t.hasStrict(
    applyJsonPatch(list, [{ op: 'replace', path: '/-1', value: 'b' }]),
    { '-1': 'b' },
    'in an object, -1 is an ordinary key',
  );
});

void t.test('a JSON patch moves and copies values, and refuses missing sources and targets', (t) => {
  const patch = [
    { op: 'move', from: '/a/0', path: '/a/-1' },
    { op: 'copy', from: '/a/0', path: '/b' },
  ];
  t.strictSame(applyJsonPatch({ a: [1, 2] }, patch), { a: [2, 1], b: 2 });
  for (const op of ['move', 'copy']) {
    t.throws(() => applyJsonPatch({ a: [1] }, [{ op, from: '/b', path: '/c' }]), { code: 422 });
    t.throws(() => applyJsonPatch({ a: [1] }, [{ op, from: '/a/0', path: '/a/5' }]), { code: 422 });
  }
  t.end();
});

void t.test('a strategic patch adds, changes and deletes the items of a list in linear time', async (t) => {
  const items = (prefix: string, more = {}): Json[] =>
    Array.from({ length: 500 }, (_, i) => ({ name: prefix + i, ...more }));
  const live = { spec: { containers: items('a') } };
  for (const containers of [items('b'), items('a', { image: 'x' }), items('a', { $patch: 'delete' })]) {
    const steps = countCalls(Array, 'isArray', () => applyStrategicPatch(live, { spec: { containers } }, pod));
    t.ok(steps < 100 * containers.length, `${steps} steps`);
  }
});

void t.test('defaults of a patched custom object do not reach the object before the patch', (t) => {
  const gvk = { group: 'example.com', version: 'v2', kind: 'Box' };
  const spec = { type: 'object', properties: { size: { type: 'integer', default: 1 } } };
  const custom = new CustomKind({
    gvk,
    namespaced: true,
    hasStatus: false,
    schema: { type: 'object', properties: { spec } },
  });
  const current = { apiVersion: 'example.com/v2', kind: 'Box', metadata: { name: 'a' }, spec: {} };
  const { object } = applyPatch(current, { kind: 'merge', value: {} }, gvk, 'Warn', custom);
  custom.applyDefaults(object);
  t.strictSame([current.spec, object['spec']], [{}, { size: 1 }]);
  t.end();
});

void t.test('fieldValidation covers the duplicate and unknown fields of the patch itself', (t) => {
  const gvk = { group: '', version: 'v1', kind: 'ConfigMap' };
  const twice = '{"data":{"a":"1"},"data":{"b":"2"}}';
  const cases = [
    ['merge', twice, 'duplicate field "data"'],
    ['strategic', twice, 'duplicate field "data"'],
    ['json', '[{"op":"add","path":"/x","path":"/data","value":{}}]', 'json patch duplicate field "[0].path"'],
    ['json', '[{"op":"add","path":"/data","value":{},"to":1}]', 'json patch unknown field "[0].to"'],
  ] as const;
  for (const [kind, text, warning] of cases) {
    const patch = parsePatch(Buffer.from(text), kind);
    t.strictSame(applyPatch({}, patch, gvk).warnings, [warning]);
    t.strictSame(applyPatch({}, patch, gvk, 'Ignore').warnings, []);
    t.throws(() => applyPatch({}, patch, gvk, 'Strict'), { code: 422, message: `strict decoding error: ${warning}` });
  }
  const many = `{"${'k'.repeat(5000)}":[${Array(500).fill(twice).join()}]}`;
  const { strictErrors = [] } = parsePatch(Buffer.from(many), 'merge');
  t.equal(strictErrors.length, 100);
  t.ok(strictErrors.every(({ length }) => length < 2000));
  t.end();
});

void t.test('a list item that replaces a deleted one comes after the items that others added', (t) => {
  const named = (...names: string[]): Json[] => names.map((name) => ({ name }));
  const live = { spec: { initContainers: named('injected', 'old') } };
  const patched = (...deletions: Json[]): unknown => {
    const spec = { '$setElementOrder/initContainers': named('new'), initContainers: [...named('new'), ...deletions] };
    return applyStrategicPatch(live, { spec }, pod)['spec'];
  };
  t.strictSame(patched({ name: 'old', $patch: 'delete' }), { initContainers: named('injected', 'new') });
  t.strictSame(patched(), { initContainers: named('new', 'injected', 'old') });
  t.end();
});

void t.test('a JSON patch of null changes nothing', (t) => {
  t.strictSame(applyJsonPatch({ a: 1 }, null), { a: 1 });
  t.end();
});
