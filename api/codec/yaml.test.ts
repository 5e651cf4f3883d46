import t from 'tap';
import { parse } from 'yaml';
import { deepEqual } from '../meta/deep-equal.ts';
import { seededRandom } from '../../base/random.ts';
import { parseYaml, readYamlFile, writeYaml } from './yaml.ts';

/** YAML scalars, and the values to which sigs.k8s.io/yaml 1.6 parses them. */
const scalars: Readonly<Record<string, unknown>> = {
  '0400': 256,
  '0644': 420,
  '0o17': 15,
  '-017': -15,
  '0X1F': 31,
  '0b11': 3,
  '08': 8,
  '1_000': 1000,
  '+1': 1,
  '1e3': 1000,
  '.5': 0.5,
  '1.': 1,
  no: false,
  Off: false,
  y: true,
  NO: false,
  nO: 'nO',
  '~': null,
  e3: 'e3',
  '.': '.',
  '1.2.3': '1.2.3',
  '1:30': '1:30',
  '2026-01-02': '2026-01-02',
  '1e999': '1e999',
  '0x': '0x',
  '100m': '100m',
  '=': '=',
  '"0644"': '0644',
  '!!str no': 'no',
  '!!int "7"': 7,
  '!!binary aGk=': 'hi',
  '!own 1': '1',
};

void t.test('parseYaml interprets scalars as kubectl does', (t) => {
  for (const [text, value] of Object.entries(scalars)) t.strictSame(parseYaml(`a: ${text}`).value, { a: value }, text);
  t.end();
});

void t.test('parseYaml reads merges, aliases and loose indentation as kubectl does', (t) => {
  const cases: readonly (readonly [string, string, unknown])[] = [
    ['keys after a merge win', 'a: &l {x: 1, z: 1}\nb: {<<: *l, x: 2}', { x: 2, z: 1 }],
    ['a merge replaces keys above it', 'a: &l {x: 1}\nb: {x: 2, <<: *l}', { x: 1 }],
    ['the first map of a merge wins', 'b: {<<: [{x: 1}, {x: 2, z: 2}]}', { x: 1, z: 2 }],
    ['keys are resolved like other scalars', 'b: {on: 1, 010: 2, "<<": 3}', { true: 1, 8: 2, '<<': 3 }],
    ['an anchor defined again', 'a: [&x 1, &l [*x], &x 2]\nb: [*l, *x]', [[1], 2]],
    ['an anchor with 300 aliases', `a: &x 1\nb: [${'*x, '.repeat(300)}]`, Array.from({ length: 300 }, () => 1)],
    ['under-indented lines in brackets', 'b:\n  c: [\n  1,\n2\n]\n  d: 3', { c: [1, 2], d: 3 }],
    ['under-indented lines in quotes', 'b:\n  c: "one\ntwo"\n  d: 3', { c: 'one two', d: 3 }],
    ['an escaped apostrophe', String.raw`b: ["it\'s", "\\'", '\', a\']`, ["it's", "\\'", '\\', "a\\'"]],
    [
      'an unindented comment before a value',
      'b:\n  c:\n#old\n    x\n  d:\n\n# old\n    z\n  e: 1',
      { c: 'x', d: 'z', e: 1 },
    ],
    ['a dash as a value in brackets', 'b: [wget, -O, -, {c: -}, -]', ['wget', '-O', '-', { c: '-' }, '-']],
  ];
  for (const [name, text, b] of cases) t.strictSame((parseYaml(text).value as { b: unknown }).b, b, name);
  t.end();
});

void t.test('readYamlFile refuses YAML that has no JSON equivalent or would lose data', (t) => {
  const levels = Array.from({ length: 9 }, (_, i) => `l${i + 1}: &l${i + 1} [${`*l${i},`.repeat(9)}]`);
  const cases: readonly (readonly [string, RegExp])[] = [
    ['a: *x', /unknown anchor 'x'/],
    ['a: &x [*x]', /anchor 'x' value contains itself/],
    [`l0: &l0 1\n${levels.join('\n')}`, /excessive aliasing/],
    ['a: {<<: 1}', /map merge requires map/],
    ['a: .inf', /unsupported value: \+Inf/],
    ['a: 1\nb: {{ name }}', /line 2: invalid map key/],
    ['a: !!int x', /cannot decode `x` as a !!int/],
    [`a: ${'['.repeat(20_000)}`, /^yaml: /],
    ['a: 1\na: 2', /line 2: key "a" already set/],
    ['a: 1\n---\nb: 2', /2 documents/],
  ];
  for (const [text, message] of cases) t.throws(() => readYamlFile(text), { message }, message.source);
  t.strictSame([readYamlFile('# none\n'), readYamlFile('---\n---\na: 1\n---\n')], [null, { a: 1 }]);
  t.end();
});

void t.test('writeYaml writes strings so that they are read back as strings', (t) => {
  const texts = Object.fromEntries(
    [...Object.keys(scalars), '<<', '1_0.5', '+_1', '1e1_0', '.5_0'].map((text) => [text, text]),
  );
  t.strictSame(readYamlFile(writeYaml(texts)), texts);
  t.end();
});

void t.test('writeYaml keeps random strings for go-yaml, YAML 1.1 and YAML 1.2', (t) => {
  const random = seededRandom(Number(process.env['KUORUM_SEED'] ?? 1));
  const parts = [
    ...'0179_+-.:eExXoObyn~<=#?,[\'" \t\n\x7f\x85\u2028\ufeff\uffff'.split(''),
    '0o',
    '0x',
    '<<',
    '.inf',
    '2001-01-01',
  ];
  const randomText = (): string =>
    Array.from({ length: random.below(5) }, () => parts[random.below(parts.length)]).join('');
  const objects = Array.from({ length: 2000 }, randomText).map((text) => ({ [text]: text }));
  const written = writeYaml(objects);
  t.strictSame(readYamlFile(written), objects);
  for (const version of ['1.1', '1.2'] as const) t.strictSame(parse(written, { version }), objects, version);
  t.notMatch(written, /[\x7f-\x9f\u2028\ufeff\uffff]/, 'go-yaml refuses or changes these characters');
  t.equal(writeYaml({ a: '\tb\n' }), 'a: "\\tb\\n"\n', 'go-yaml refuses a block that starts with a tab');
  t.end();
});

void t.test('a block scalar that begins with a quote keeps its backslashes', (t) => {
  t.equal(readYamlFile(`|\n"x\\'y"\n`), `"x\\'y"\n`);
  t.end();
});

void t.test('half a surrogate pair becomes U+FFFD in JSON and YAML, and all other escapes stay', (t) => {
  const pieces = String.raw`\ud83d \uDE00 \udbff \udc00 \\ \" \u00e9 ud83d a 1`.split(' ');
  const random = seededRandom(1);
  const wrong = Array.from({ length: 500 }, () => {
    const quoted = `"${Array.from({ length: 5 }, () => pieces[random.below(pieces.length)]).join('')}"`;
    const text = Buffer.from(JSON.parse(quoted)).toString();
    const results = [`{${quoted}: ${quoted}}`, `${quoted}: ${quoted}`].map((source) => parseYaml(source).value);
    return results.every((value) => deepEqual(value, { [text]: text })) ? [] : [quoted];
  });
  t.strictSame(wrong.flat(), []);
  t.end();
});
