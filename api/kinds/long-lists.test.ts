/** Makes each list long in turn, and counts how often the code reads the object. */
import t from 'tap';
import { applySchemaDefaults } from '../crd/defaulting.ts';
import { validateValue } from '../crd/value-validation.ts';
import { mergeTolerations } from '../pods/merge-tolerations.ts';
import { structOf, typeNode, type TypeNode } from '../schema/schema.ts';
import { allKinds } from './all-kinds.ts';
import { completeObject, meta, type Json } from './testing/complete-object.ts';
import { validateCreate, validateStatusUpdate, validateUpdate } from './validate.ts';

type Watch = <T>(value: T) => T;
type Make = (size: number) => unknown;

/** True if four times the size takes less than eight times the reads of watched values. */
function isLinear(work: (size: number, watch: Watch) => unknown): boolean {
  const readsFor = (size: number): number => {
    let reads = 0;
    const proxies = new Map<object, object>();
    const watch: Watch = (value) => {
      if (typeof value !== 'object' || value === null) return value;
      if (!proxies.has(value))
        proxies.set(value, new Proxy(value, { get: (of, key) => (reads++, watch(Reflect.get(of, key))) }));
      return proxies.get(value) as typeof value;
    };
    work(size, watch);
    return reads;
  };
  return readsFor(100) < 8 * readsFor(25);
}

const listOf = <T>(size: number, item: (i: number) => T): T[] => Array.from({ length: size }, (_, i) => item(i));

/** Returns a value that differs for each `i`. A struct gets only its strings and integers. */
function itemOf(node: TypeNode, i: number): unknown {
  if (node.kind !== 'struct') return node.kind === 'string' ? `a${i}` : node.kind === 'int32' ? i + 1 : undefined;
  const plain = [...structOf(node.name).fields].filter(([, field]) => field.node.kind !== 'struct');
  return Object.fromEntries(plain.map(([name, field]) => [name, itemOf(field.node, i)]));
}

/** Yields the path of each list that is not in `seen`, and a function that makes a value in which that list is long. */
function* listsOf(node: TypeNode, path: string, seen: Set<object>): Generator<[string, Make]> {
  if (node.kind === 'list' && itemOf(node.element, 0) !== undefined) {
    yield [path, (size) => listOf(size, (i) => itemOf(node.element, i))];
    for (const [inner, make] of listsOf(node.element, `${path}[]`, seen)) yield [inner, (size) => [make(size)]];
  }
  if (node.kind !== 'struct' || seen.has(structOf(node.name))) return;
  seen.add(structOf(node.name));
  for (const [name, field] of structOf(node.name).fields) {
    for (const [inner, make] of listsOf(field.node, `${path}.${name}`, seen)) {
      yield [inner, (size) => ({ ...(itemOf(node, 0) as Json), [name]: make(size) })];
    }
  }
}

void t.test('validation reads each list of each kind in linear time', async (t) => {
  const seen = new Set<object>();
  const slow: string[] = [];
  // pods come first, so that they and not a template get the lists of a PodSpec
  const kinds = allKinds.toSorted((a, b) => Number(b.info.kind === 'Pod') - Number(a.info.kind === 'Pod'));
  for (const { info } of kinds) {
    for (const [path, make] of listsOf(typeNode(info.typeName), info.kind, seen)) {
      const work = (size: number, watch: Watch): void => {
        const fields = make(size) as Json;
        const next = (): Json =>
          watch(completeObject(info, { ...fields, metadata: { ...(fields['metadata'] as Json), ...meta } }));
        const object = next();
        const old = next();
        validateCreate(info, object);
        // the update of a CRD relies on fields that every stored CRD has
        if (info.kind === 'CustomResourceDefinition') return;
        validateUpdate(info, object, old);
        validateStatusUpdate(info, object, old);
      };
      if (!isLinear(work)) slow.push(path);
    }
  }
  t.strictSame(slow, []);
});

void t.test('other work on long lists is linear', async (t) => {
  const names = (size: number): string[] => listOf(size, (i) => `a${i}`);
  const wide = (size: number): object => ({
    items: { properties: Object.fromEntries(names(size).map((name) => [name, {}])) },
  });
  const small = (size: number): Json[] => listOf(size, () => ({ a0: 1 }));
  const cases: Record<string, Parameters<typeof isLinear>[0]> = {
    'a long enum': (size, watch) => validateValue(names(size), watch({ items: { enum: names(size) } })),
    'a wide schema': (size, watch) => validateValue(small(size), watch(wide(size))),
    'the defaults of a wide schema': (size, watch) => applySchemaDefaults(small(size), watch(wide(size))),
    'the tolerations of a RuntimeClass': (size, watch) =>
      mergeTolerations(watch(names(size).map((key) => ({ key }))), []),
  };
  for (const [title, work] of Object.entries(cases)) t.ok(isLinear(work), title);
});
