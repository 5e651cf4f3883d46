import t from 'tap';
import { seededRandom } from '../../base/random.ts';
import { ruleRunnerOf } from './rule-tree.ts';
import { errorText } from '../meta/field-error.ts';
import type { SchemaProps } from './schema-props.ts';
import { validateValue } from './value-validation.ts';

const texts = (value: unknown, schema: SchemaProps, old?: unknown): string[] =>
  validateValue(value, schema, old === undefined ? {} : { old: { value: old } }).map(errorText);
const object = (properties: Record<string, SchemaProps>, more: SchemaProps = {}): SchemaProps => ({
  type: 'object',
  properties,
  ...more,
});

const rows: [title: string, value: unknown, schema: SchemaProps, expected: string[]][] = [
  ['nothing wrong', { a: 1 }, object({ a: { type: 'integer' } }), []],
  [
    'a large integer that misses multipleOf by 1',
    { a: 10_000_000_001 },
    object({ a: { type: 'integer', multipleOf: 10 } }),
    ['a: Invalid value: 10000000001: a in body should be a multiple of 10'],
  ],
  ['an integer is a number', { a: 1 }, object({ a: { type: 'number' } }), []],
  [
    'null',
    { a: null },
    object({ a: { type: 'string' } }),
    ['a: Invalid value: "null": a in body must be of type string: "null"'],
  ],
  ['null in a nullable field', { a: null }, object({ a: { type: 'string', nullable: true } }), []],
  [
    'null matches no enum value',
    { a: null },
    object({ a: { type: 'string', nullable: true, enum: ['x'] } }),
    ['a: Unsupported value: null: supported values: "x"'],
  ],
  [
    'int32',
    { a: 2 ** 31 },
    object({ a: { type: 'integer', format: 'int32' } }),
    ['<nil>: Invalid value: "": Checked value must be of type integer with format int32 in a'],
  ],
  [
    'not',
    { a: 'x' },
    object({ a: { type: 'string', not: { enum: ['x'] } } }),
    ['<nil>: Invalid value: "": "a" must not validate the schema (not)'],
  ],
  [
    'a forbidden property',
    { a: { b: 1 } },
    object({ a: { type: 'object', additionalProperties: false } }),
    ['a: Invalid value: "b": a.b in body is a forbidden property'],
  ],
  ['an unknown format is ignored', { a: 'x' }, object({ a: { type: 'string', format: 'colour' } }), []],
  ['maxLength counts characters, not bytes', { a: '😀😀' }, object({ a: { type: 'string', maxLength: 2 } }), []],
];

void t.test('validateValue returns the same errors as kube-openapi', (t) => {
  for (const [title, value, schema, expected] of rows) t.strictSame(texts(value, schema), expected, title);
  t.end();
});

void t.test('a pattern prone to catastrophic backtracking is checked quickly', (t) => {
  const schema = object({ a: { type: 'string', pattern: '^(a+)+$' } });
  t.equal(texts({ a: `${'a'.repeat(5_000)}!` }, schema).length, 1);
  t.end();
});

void t.test('unchanged invalid values are accepted in updates', (t) => {
  const short: SchemaProps = { type: 'string', maxLength: 2 };
  const schema = object({
    a: short,
    b: short,
    list: { type: 'array', items: short },
    map: {
      type: 'array',
      'x-kubernetes-list-type': 'map',
      'x-kubernetes-list-map-keys': ['k'],
      items: object({ k: { type: 'string' }, v: short }),
    },
  });
  t.strictSame(texts({ a: 'long', b: 'x' }, schema, { a: 'long', b: 'y' }), [], 'only another field changed');
  t.strictSame(texts({ a: 'longer' }, schema, { a: 'long' }), ['a: Too long: may not be more than 2 bytes']);
  t.strictSame(texts({ list: ['long'] }, schema, { list: ['long'] }), [], 'an unchanged list');
  t.equal(
    texts({ list: ['long', 'x'] }, schema, { list: ['long'] }).length,
    1,
    'items of plain lists are not matched with old items',
  );
  const before = { map: [{ k: 'a', v: 'long' }] };
  t.strictSame(
    texts(
      {
        map: [
          { k: 'b', v: 'x' },
          { k: 'a', v: 'long' },
        ],
      },
      schema,
      before,
    ),
    [],
    'items are matched by their keys',
  );
  t.end();
});

void t.test('validating an update reads each old list item only a few times', (t) => {
  const items = object({ name: { type: 'integer' } }, { 'x-kubernetes-validations': [{ rule: 'self.name < 0' }] });
  const list = Array.from({ length: 200 }, (_, name) => ({ name }));
  for (const type of ['map', 'atomic'] as const) {
    let reads = 0;
    const old = list.map(({ name }) => ({
      get name() {
        reads++;
        return name;
      },
    }));
    const schema = object({
      list: { type: 'array', items, 'x-kubernetes-list-type': type, 'x-kubernetes-list-map-keys': ['name'] },
    });
    t.strictSame(texts({ list }, schema, { list: old }), []);
    t.strictSame(ruleRunnerOf(schema)?.({ list }, { list: old }), []);
    t.ok(reads < 10 * list.length, `${type}: ${reads} reads`);
  }
  t.end();
});

void t.test('an update of an invalid list is refused, unless it only reorders a list of type map', async (t) => {
  const random = seededRandom(1);
  for (let round = 0; round < 40; round++) {
    const type = random.below(2) === 0 ? 'map' : 'atomic';
    const ports: SchemaProps = {
      type: 'array',
      maxItems: 1,
      items: object({ name: { type: 'string' }, port: { type: 'integer' } }),
      'x-kubernetes-list-type': type,
      'x-kubernetes-list-map-keys': ['name'],
    };
    const schema = object({
      spec: object({ ports }, { 'x-kubernetes-validations': [{ rule: 'size(self.ports) < 2' }] }),
    });
    const before = Array.from({ length: 2 + random.below(4) }, (_, port) => ({ name: `p${port}`, port }));
    const cut = random.below(before.length);
    const after = [...before.slice(cut), ...before.slice(0, cut)];
    const isEdited = random.below(3) === 0;
    if (isEdited) after[0] = { name: `p${cut}`, port: 99 };
    const value = { spec: { ports: after } };
    const old = { spec: { ports: before } };
    const errors = isEdited || (cut > 0 && type !== 'map') ? 1 : 0;
    t.strictSame([texts(value, schema, old).length, ruleRunnerOf(schema)?.(value, old).length], [errors, errors]);
  }
});

void t.test('the keywords `oneOf` and `not` accept a valid update that leaves their field unchanged', (t) => {
  const modeIs = (mode: string): SchemaProps => ({ properties: { mode: { enum: [mode] } } });
  const update = (more: SchemaProps): string[] => {
    const spec = object({ mode: { type: 'string' }, size: { type: 'integer' } }, more);
    return texts({ spec: { mode: 'a', size: 2 } }, object({ spec }), { spec: { mode: 'a', size: 1 } });
  };
  t.strictSame(update({ oneOf: [modeIs('a'), modeIs('b')] }), [], 'oneOf');
  t.strictSame(update({ not: modeIs('b') }), [], 'not');
  t.strictSame(update({ oneOf: [modeIs('b'), { required: ['other'] }] }), [], 'an unchanged invalid field may stay');
  t.end();
});

void t.test('a status that lacks a required field is accepted as long as it is unchanged', (t) => {
  const schema = object({ phase: { type: 'string' }, ready: { type: 'boolean' } }, { required: ['ready'] });
  const update = (phase: string): string[] =>
    validateValue({ phase }, schema, { root: 'status', old: { value: { phase: 'a' } } }).map(errorText);
  t.strictSame(update('a'), []);
  t.strictSame(update('b'), ['status.ready: Required value']);
  t.end();
});
