import t from 'tap';
import { seededRandom } from '../../base/random.ts';
import { listMapKeys, listType, preserve, type SchemaProps } from '../crd/schema-props.ts';
import { typedCustomSchema } from '../crd/typed-custom.ts';
import { checkObject } from './check-object.ts';
import { compareObjects } from './compare.ts';
import { setOf } from './field-set.ts';
import { mergeObjects } from './merge.ts';
import { fieldsOfObject } from './object-fields.ts';
import { removeFields } from './remove-fields.ts';
import { reconciled } from './schema-sets.ts';
import { SetBuilder } from './set-builder.ts';
import { tableSchema } from './table-schema.ts';
import { deducedSchema } from './typed-schema.ts';

const pod = tableSchema('io.k8s.api.core.v1.Pod');
const withContainers = (...names: string[]): object => ({ spec: { containers: names.map((name) => ({ name })) } });
const namesOf = (object: object): string[] =>
  (object as { spec: { containers: { name: string }[] } }).spec.containers.map(({ name }) => name);

void t.test('mergeObjects takes the order of shared list items from the right-hand list', (t) => {
  const cases: [title: string, left: string[], right: string[], merged: string[]][] = [
    ['left-only items stay near their neighbors', ['a', 'b', 'c', 'd'], ['d', 'b', 'x'], ['a', 'c', 'd', 'b', 'x']],
    ['nothing shared', ['a', 'b'], ['x', 'y'], ['a', 'b', 'x', 'y']],
    ['the right side adds an item at the front', ['b'], ['a', 'b'], ['a', 'b']],
    ['the same', ['a', 'b'], ['a', 'b'], ['a', 'b']],
    ['reversed', ['a', 'b', 'c'], ['c', 'b', 'a'], ['c', 'b', 'a']],
  ];
  for (const [title, left, right, merged] of cases) {
    t.strictSame(namesOf(mergeObjects(withContainers(...left), withContainers(...right), pod)), merged, title);
  }
  t.end();
});

void t.test('mergeObjects returns a new object, and reuses exactly the unchanged parts of the live one', async (t) => {
  const random = seededRandom(5);
  const names = ['a', 'b', 'c'];
  const podOf = (chosen: string[]) => ({
    metadata: { labels: { a: String(random.below(2)) } },
    spec: { containers: chosen.map((name) => ({ name, image: String(random.below(2)) })) },
  });
  for (let round = 0; round < 200; round++) {
    const live = podOf(names);
    const before = structuredClone(live);
    const config = podOf(names.filter(() => random.below(2) === 0));
    const merged = mergeObjects(live, config, pod) as typeof live;
    const wanted = live.spec.containers.map((own) => config.spec.containers.find((c) => c.name === own.name) ?? own);
    const isSame = wanted.map(({ image }, i) => image === live.spec.containers[i]!.image);
    t.strictSame(
      {
        merged,
        live,
        isNew: merged !== live,
        sharesMetadata: merged.metadata === live.metadata,
        sharesSpec: merged.spec === live.spec,
        sharesItems: merged.spec.containers.map((item, i) => item === live.spec.containers[i]),
      },
      {
        merged: { metadata: config.metadata, spec: { containers: wanted } },
        live: before,
        isNew: true,
        sharesMetadata: config.metadata.labels.a === live.metadata.labels.a,
        sharesSpec: !isSame.includes(false),
        sharesItems: isSame,
      },
      `round ${round}`,
    );
  }
});

void t.test('mergeObjects replaces atomic values and merges others', (t) => {
  const live = { spec: { nodeSelector: { a: '1', b: '2' } }, metadata: { labels: { a: '1', b: '2' } } };
  const config = { spec: { nodeSelector: { c: '3' } }, metadata: { labels: { b: '3' } } };
  t.strictSame(mergeObjects(live, config, pod), {
    spec: { nodeSelector: { c: '3' } },
    metadata: { labels: { a: '1', b: '3' } },
  });
  t.strictSame(mergeObjects({ a: { b: 1 }, l: [1] }, { a: { c: 2 }, l: [2] }, deducedSchema), {
    a: { b: 1, c: 2 },
    l: [2],
  });
  t.end();
});

void t.test('compareObjects returns removed and changed fields', (t) => {
  const port = (containerPort: number, protocol?: string): object => ({ containerPort, ...(protocol && { protocol }) });
  const left = { spec: { containers: [{ name: 'c', image: 'a', ports: [port(80)] }], nodeSelector: { a: '1' } } };
  const right = { spec: { containers: [{ name: 'c', image: 'b', ports: [port(80, 'UDP')] }], nodeSelector: {} } };
  const container = ['f:spec', 'f:containers', 'k:{"name":"c"}'];
  const tcp = [...container, 'f:ports', 'k:{"containerPort":80,"protocol":"TCP"}'];
  const udp = [...container, 'f:ports', 'k:{"containerPort":80,"protocol":"UDP"}'];
  const { removed, changed } = compareObjects(left, right, pod);
  t.strictSame(removed, setOf(tcp, [...tcp, 'f:containerPort']), 'an omitted key field gets its default');
  const added = [udp, [...udp, 'f:containerPort'], [...udp, 'f:protocol']];
  t.strictSame(changed, setOf([...container, 'f:image'], ['f:spec', 'f:nodeSelector'], ...added));
  t.end();
});

void t.test('duplicates of a list item count as one field', (t) => {
  const twice = { metadata: { finalizers: ['x', 'x'] } };
  const once = { metadata: { finalizers: ['x'] } };
  const path = setOf(['f:metadata', 'f:finalizers', 'v:"x"']);
  t.strictSame(compareObjects(twice, twice, pod), { removed: {}, changed: {} });
  t.strictSame(compareObjects(once, twice, pod).changed, path);
  t.strictSame(compareObjects(twice, once, pod).removed, path);
  t.strictSame(fieldsOfObject(twice, pod), path);
  t.end();
});

void t.test('removeFields removes fields and list items', (t) => {
  const object = { spec: { containers: [{ name: 'a', image: 'i' }, { name: 'b' }], hostname: 'h' } };
  const gone = setOf(
    ['f:spec', 'f:hostname'],
    ['f:spec', 'f:containers', 'k:{"name":"b"}'],
    ['f:spec', 'f:containers', 'k:{"name":"a"}', 'f:image'],
  );
  t.strictSame(removeFields(object, gone, pod), { spec: { containers: [{ name: 'a' }] } });
  t.end();
});

void t.test('`reconciled` treats a value that has become atomic as a single field', (t) => {
  const set = setOf(['f:spec', 'f:nodeSelector', 'f:a'], ['f:metadata', 'f:labels', 'f:a']);
  t.strictSame(reconciled(set, pod), setOf(['f:spec', 'f:nodeSelector'], ['f:metadata', 'f:labels', 'f:a']));
  const fine = setOf(['f:spec', 'f:nodeSelector'], ['f:unknown', 'f:x']);
  t.equal(reconciled(fine, pod), fine);
  t.equal(reconciled(set, deducedSchema), set);
  t.end();
});

void t.test('checkObject lists all errors', (t) => {
  const bad = {
    spec: { containers: [{ name: 1 }], hostname: { a: 1 }, nodeSelector: ['x'], terminationGracePeriodSeconds: 'x' },
  };
  t.throws(() => checkObject(bad, pod), {
    message: [
      'errors:',
      '  .spec.containers[name=1].name: expected string, got &value.valueUnstructured{Value:1}',
      '  .spec.hostname: expected string, got &value.valueUnstructured{Value:map[string]interface {}{"a":1}}',
      '  .spec.nodeSelector: expected map, got &{[x]}',
      '  .spec.terminationGracePeriodSeconds: expected numeric (int or float), got string',
    ].join('\n'),
  });
  t.end();
});

const named: SchemaProps = { type: 'object', properties: { name: { type: 'string' } } };
const namedList: SchemaProps = { type: 'array', items: named, [listType]: 'map', [listMapKeys]: ['name'] };

void t.test('apply accepts and keeps unknown fields at any depth below x-kubernetes-preserve-unknown-fields', (t) => {
  const item = { name: 'a', unknown: 1 };
  const cases: [title: string, spec: SchemaProps, value: unknown][] = [
    ['map list', namedList, [item]],
    ['atomic list', { type: 'array', items: named }, [item]],
    ['object', { type: 'object', properties: { a: named } }, { a: item }],
    ['map', { type: 'object', additionalProperties: named }, { a: item }],
  ];
  for (const [title, spec, value] of cases) {
    const object = { spec: value };
    const open = typedCustomSchema({ properties: { spec: { ...spec, [preserve]: true } } });
    t.doesNotThrow(() => checkObject(object, open), `${title}: accepted`);
    t.strictSame(mergeObjects(object, { kind: 'A' }, open), { ...object, kind: 'A' }, `${title}: kept`);
    t.throws(() => checkObject(object, typedCustomSchema({ properties: { spec } })), /not declared/, title);
  }
  t.end();
});

void t.test('the properties of a schema without a type decide how they merge', (t) => {
  const tags: SchemaProps = { type: 'array', items: { type: 'string' }, [listType]: 'set' };
  const schema = typedCustomSchema({ properties: { spec: { [preserve]: true, properties: { tags } } } });
  const merged = mergeObjects({ spec: { tags: ['a'], other: 1 } }, { spec: { tags: ['b'] } }, schema);
  t.strictSame(merged, { spec: { tags: ['a', 'b'], other: 1 } });
  t.doesNotThrow(() => checkObject({ spec: 'text' }, schema));
  t.end();
});

void t.test('a field counts as changed if its scalar or list value is replaced by a map', (t) => {
  for (const old of ['text', 0, false, [], [1]]) {
    const { changed } = compareObjects({ c: old }, { c: { x: 1 } }, deducedSchema);
    t.strictSame(changed, setOf(['f:c'], ['f:c', 'f:x']), JSON.stringify(old));
  }
  t.end();
});

void t.test('SetBuilder holds exactly the added paths, whether parents or children come first', (t) => {
  for (let seed = 1; seed <= 100; seed++) {
    const random = seededRandom(seed);
    const builder = new SetBuilder();
    const path: string[] = [];
    const added: string[][] = [];
    for (let step = 0; step < 30; step++) {
      const action = path.length === 0 ? 'enter' : ['enter', 'add', 'leave'][random.below(3)];
      if (action === 'enter') path.push(`f:${random.below(2)}`);
      else if (action === 'add') {
        builder.add(path, path.length);
        added.push([...path]);
      } else {
        builder.leave(path.length);
        path.pop();
      }
    }
    t.strictSame(builder.set, setOf(...added), `seed ${seed}`);
  }
  t.end();
});

void t.test('a field such as claimRef can be granular, although its struct type is atomic', (t) => {
  const volume = tableSchema('io.k8s.api.core.v1.PersistentVolume');
  const merged = mergeObjects({ spec: { claimRef: { uid: '1' } } }, { spec: { claimRef: { name: 'a' } } }, volume);
  t.strictSame(merged, { spec: { claimRef: { uid: '1', name: 'a' } } });
  t.end();
});
