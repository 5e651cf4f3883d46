import t from 'tap';
import { cpuMs } from '../../base/testing/effort.ts';
import { compile, evaluate, type Program } from './cel.ts';
import { escapeProperty } from './escaping.ts';
import { CostExceeded } from './errors.ts';
import { fromJson, toJson } from './json-values.ts';
import { kubernetesEnvironment } from './kubernetes-environment.ts';
import { shapeOf, structsOf, type SchemaNode } from './schema-shape.ts';
import { valueOf } from './schema-values.ts';
import { parseDuration } from './time-text.ts';
import { dynType } from './types.ts';
import { FieldsObject } from './values.ts';

const environment = kubernetesEnvironment.withVariables({ object: dynType });
const object = {
  spec: { replicas: 3, ratio: 0.5, name: 'web', list: [1, 2, 3], labels: { a: 'b' }, nothing: null },
};

const compiled = (expression: string, env = environment): Program => {
  const program = compile(expression, env);
  if ('error' in program) throw new Error(program.error);
  return program;
};

const run = (expression: string): unknown => {
  const outcome = evaluate(compiled(expression), { object: fromJson(object) });
  if ('error' in outcome) return `error: ${outcome.error.message}`;
  return toJson(outcome.value);
};

void t.test('evaluate returns the same results as cel-go', async (t) => {
  const cases: readonly (readonly [string, unknown])[] = [
    ['object.spec.replicas > 2 && object.spec.name.startsWith("w")', true],
    ['object.spec.missing', 'error: no such key: missing'],
    ['object.spec.missing == 1 || true', true],
    ['false && object.spec.missing == 1', false],
    ['has(object.spec.missing)', false],
    ['has(object.spec.nothing)', true],
    ['has(object.spec.nothing.field) || has(dyn(1).field) || has(dyn("a").field)', false],
    ['object.spec.nothing == null', true],
    ['object.?spec.?missing.orValue(5)', 5],
    ['object.?spec.?name.hasValue()', true],
    ['object.spec.list[?7].orValue(0)', 0],
    ['object.spec.list[7]', 'error: index out of bounds: 7'],
    ['[dyn(1), ?object.?missing, dyn(2)].size()', 2],
    ['{?"a": object.?missing, "b": dyn(1)}.size()', 1],
    ['object.spec.list.all(x, x > 0)', true],
    ['object.spec.list.exists(x, x / 0 == 1)', 'error: division by zero'],
    ['[0, 1].exists(x, 1 / x == 1)', true],
    ['object.spec.list.exists_one(x, x > 2)', true],
    ['object.spec.list.map(x, x > 1, x * 2)', [4, 6]],
    ['object.spec.labels.exists(key, key == "a")', true],
    ['object.spec.list.all(index, x, x == index + 1)', true],
    ['{"a": 1}.transformMap(k, v, k + string(v))', { a: 'a1' }],
    ['["a", "b"].transformMapEntry(i, v, {v: i})', { a: 0, b: 1 }],
    ['object.spec.list.transformList(i, v, v > 1, i)', [1, 2]],
    ['dyn(1) == 1.0 && dyn(1u) == 1 && 2 > 1.5 && 1u < 2', true],
    ['9223372036854775807 + 1', 'error: integer overflow'],
    ['1 / 0', 'error: division by zero'],
    ['type(object.spec.ratio) == double && type(object.spec.replicas) == int', true],
    ['int(object.spec.ratio + 1.6)', 2],
    ['string(timestamp("2020-01-01T00:00:00Z") + duration("1h30m"))', '2020-01-01T01:30:00Z'],
    ['timestamp("2020-02-29T23:30:00Z").getHours("+02:00")', 1],
    ['timestamp("2020-07-01T12:00:00Z").getHours("America/New_York")', 8],
    ['"%s has %d of %.1f".format(["x", 3, 0.25])', 'x has 3 of 0.2'],
    ['"%.2f and %e".format([1234567.891, 1500.0])', '1,234,567.89 and 1.500000×10⁰³'],
    ['string(1234567.5) + string(0.5)', '1.2345675e+060.5'],
    ['string(timestamp("2020-01-01T12:00:00+02:00") + duration("1h"))', '2020-01-01T13:00:00+02:00'],
    ['["bb", "a", "ccc"].sortBy(text, -text.size())', ['ccc', 'bb', 'a']],
    ['dyn([0.5, 1.5]).sum()', 2],
    ['[isIP("::01.2.3.4"), isIP("1.2.3.04"), isIP("0001::1")]', [false, false, true]],
    ['optional.ofNonZeroValue(optional.none()).hasValue()', true],
    ['double(object.spec.name.replace("web", "1e999"))', "error: type conversion error from 'string' to 'double'"],
    ['"%s".format([["\\x01"]])', '["\\x01"]'],
    ['url("mailto:a@b").getEscapedPath()', ''],
    ['url("/?a=1&a=x+y&b=%zz&c;d&e=%ff").getQuery()', { a: ['1', 'x y'], e: ['\ufffd'] }],
    ['duration("61s").getMilliseconds()', 61_000],
    ['url("https://a.org/x y?b=c d#e").getEscapedPath()', '/x%20y'],
    ['dyn(2.0) in [1, 2] && !("a" in []) && object.spec.name in ["web", "api"]', true],
    ['"tacocat".charAt(3) + "a,b".split(",")[1] + "Ab".lowerAscii()', 'obab'],
    ['"hello".replace("l", "L", 1).substring(1, 4)', 'eLl'],
    ['"abc 123 def".findAll("[a-z]+")', ['abc', 'def']],
    ['"a1b22".findAll("[0-9]*")', ['', '1', '22']],
    ['[bool("T"), bool("F")]', [true, false]],
    ['[3, 1, 2].isSorted() || [3, 1, 2].sum() != 6 || [3, 1, 2].max() != 3', false],
    ['sets.contains([1, 2], [1])', true],
    ['quantity("1Gi").isGreaterThan(quantity("1G")) && isQuantity("1.5m")', true],
    ['sign(quantity("-50k"))', -1],
    ['quantity("50k").add(20).compareTo(quantity("50020"))', 0],
    ['url("https://user@[::1]:80/a%20b?c=d").getHostname()', '::1'],
    ['url("mongodb://a:1,b:2/db").getHost()', 'a:1,b:2'],
    ['isURL("https://a:1,b:2/db") || isURL("mongodb://a:1,b:x/db")', false],
    ['optional.of(2).optMap(x, x + 1).value()', 3],
    ['{"a-b": 1}.`a-b`', 1],
    ['cidr("10.0.0.0/8").containsIP("10.1.2.3") && !cidr("10.0.0.0/8").containsCIDR("10.0.0.0/7")', true],
    ['string(cidr("fd00::1/64").masked()) + string(ip("::1").isLoopback())', 'fd00::/64true'],
    [
      'ip("10.0.0.01")',
      'error: IP Address "10.0.0.01" parse error during conversion from string: ParseAddr("10.0.0.01"): unable to parse IP',
    ],
    ['semver("1.2.3-rc.1").isLessThan(semver("1.2.3")) && semver("v01.2", true).minor() == 2', true],
    ['isSemver("1.02.3") || isSemver("v1") || !isSemver("v1", true)', false],
    ['format.dns1123Label().validate("A").value().size() > 0 && !format.named("none").hasValue()', true],
    ['format.uuid().validate("01234567-89ab-cdef-0123-456789abcdef").hasValue()', false],
    ['format.byte().validate("").value() == ["invalid base64"]', true],
    ['format.datetime().validate("0000-01-01T00:00:00Z").hasValue()', false],
  ];
  for (const [expression, expected] of cases) t.strictSame(run(expression), expected, expression);
});

void t.test('compile reports errors and their positions like cel-go', async (t) => {
  const cases: readonly (readonly [string, string])[] = [
    ['object.x && foo', "1:13: undeclared reference to 'foo' (in container '')\n | object.x && foo\n | ............^"],
    ['1 + "a"', "1:3: found no matching overload for '_+_' applied to '(int, string)'\n | 1 + \"a\"\n | ..^"],
    ['"a".size(1)', "1:9: found no matching overload for 'size' applied to 'string.(int)'"],
    ['object.spec == 1 && 2', "1:21: expected type 'bool' but found 'int'"],
    ['[1, "a"]', "1:5: expected type 'int' but found 'string'"],
    ['[dyn(1), 2]', "1:10: expected type 'dyn' but found 'int'"],
    ['{"a": 1, "b": "c"}', "1:15: expected type 'int' but found 'string'"],
    [
      '"%d".format(["a"])',
      '1:14: error during formatting: decimal clause can only be used on integers, was given string',
    ],
    ['"%s".format([])', '1:12: index 0 out of range'],
    ['"".format([1])', '1:10: too many arguments supplied to string.format (expected 0, got 1)'],
    ['timestamp(-62135596801)', '1:11: invalid timestamp argument'],
    ['has(object)', '1:5: invalid argument to has() macro'],
    ['object.all(1, true)', '1:12: argument must be a simple name'],
    [
      '1.all(x, true)',
      "1:1: expression of type 'int' cannot be range of a comprehension (must be list, map, or dynamic)",
    ],
    ['duration("1x")', '1:10: invalid duration argument'],
    ['"a".matches("(")', '1:13: invalid matches argument'],
    [
      'object.spec.\n  namespace(',
      "2:13: Syntax error: mismatched input '<EOF>' expecting {'[', '{', '(', ')', '.', '-',",
    ],
    ['1 +', "1:4: Syntax error: mismatched input '<EOF>' expecting {'[', '{', '(', '.', '-',"],
    ['a | b', "1:3: Syntax error: token recognition error at: '| '"],
    ['size(object', "1:12: Syntax error: missing ')' at '<EOF>'"],
    ['object.true', "1:8: Syntax error: mismatched input 'true' expecting IDENTIFIER"],
    ['object. == 1', "1:9: Syntax error: no viable alternative at input '. =='"],
    ['[1, 2 3]', "1:7: Syntax error: extraneous input '3' expecting {']', ','}"],
    ['[,] == [] || {1 2}', "1:17: Syntax error: missing ':' at '2'"],
    ['for', '1:1: reserved identifier: for'],
    ['.exists(x, x)', "1:8: undeclared reference to '.exists' (in container '')"],
    ['9223372036854775808', '1:1: invalid int literal'],
    ['"é" + 1', "1:5: found no matching overload for '_+_' applied to '(string, int)'\n | \"é\" + 1\n | .．..^"],
  ];
  for (const [expression, expected] of cases) {
    const result = compile(expression, environment);
    t.ok('error' in result && result.error.startsWith(`ERROR: <input>:${expected}`), expression);
  }
});

void t.test('compile reports each syntax error once', async (t) => {
  const cases: readonly (readonly [string, readonly string[]])[] = [
    [
      'size(a b) > 1 && size(c d) < 2',
      ["1:8: extraneous input 'b' expecting ')'", "1:25: extraneous input 'd' expecting ')'"],
    ],
    ['a.all(x x > 1)', ["1:9: mismatched input 'x' expecting ')'", "1:14: extraneous input ')' expecting <EOF>"]],
    ['a ? : b', ["1:5: extraneous input ':' expecting {", "1:8: mismatched input '<EOF>' expecting ':'"]],
    ['[f(1]', ["1:5: missing ')' at ']'"]],
    ['f(1 +', ["1:6: mismatched input '<EOF>' expecting {"]],
  ];
  for (const [expression, expected] of cases) {
    const result = compile(expression, environment);
    const errors = 'error' in result ? result.error.split('\n').filter((line) => line.startsWith('ERROR')) : [];
    const told = errors.map((line) => line.replace('ERROR: <input>:', '').replace('Syntax error: ', ''));
    t.equal(told.length, expected.length, expression);
    for (const [index, start] of expected.entries()) t.ok(told[index]?.startsWith(start), `${expression}: ${start}`);
  }
  const many = compile('+ '.repeat(40), environment);
  t.match('error' in many && many.error, /error recovery attempt limit exceeded: 30/);
});

void t.test('compile refuses invalid constants in conversions and regular expressions, like cel-go', async (t) => {
  const cases = [
    ['int("a") == 1', "type conversion error from 'string' to 'int'"],
    ['object.find("(") == ""', 'error parsing regexp: missing closing ): `(`'],
  ] as const;
  for (const [expression, error] of cases) {
    t.strictSame(compile(expression, environment), { error, stage: 'instantiation' }, expression);
  }
});

void t.test('evaluate stops expressions that take too long', async (t) => {
  const list = Array.from({ length: 1000 }, (_, index) => index);
  const program = compiled('object.all(a, object.all(b, object.all(c, a + b + c >= 0)))');
  const outcome = evaluate(program, { object: fromJson(list) });
  t.ok('error' in outcome && outcome.error instanceof CostExceeded);
  t.equal('error' in outcome && outcome.error.message, 'operation cancelled: actual cost limit exceeded');
  const absorbed = evaluate(compiled('object.all(a, a >= 0) || true'), { object: fromJson(list) }, 100);
  t.ok('error' in absorbed, '|| true does not absorb the cost error');
  const long = fromJson(Array.from({ length: 100_000 }, (_, index) => index));
  const dear = evaluate(compiled('sets.contains(object, object.map(x, x)) || true'), { object: long });
  t.ok('error' in dear, 'a call that would exceed the cost limit does not start');
  const refund = compiled('(object.flatten(-1000000) == [] || true) && object.all(a, a >= 0)');
  t.ok('error' in evaluate(refund, { object: fromJson(list) }, 100), 'a negative flatten depth does not refund cost');
});

void t.test('flatten handles an inner list of 200,000 items', async (t) => {
  const nested = fromJson([Array.from({ length: 200_000 }, () => 1)]);
  t.hasStrict(evaluate(compiled('object.flatten().size()'), { object: nested }), { value: 200_000n });
});

void t.test('compile refuses expressions that are too long or too deeply nested', async (t) => {
  for (const expression of ['1'.repeat(100_001), `${'('.repeat(1000)}1${')'.repeat(1000)}`]) {
    t.ok('error' in compile(expression, environment));
  }
  t.notOk(
    'error' in compile(Array.from({ length: 2000 }, () => 'true').join(' && '), environment),
    'a long chain of && does not count as deep nesting',
  );
});

void t.test('field names cannot access JavaScript prototypes', async (t) => {
  for (const name of ['__proto__', 'constructor', 'toString']) {
    t.equal(run(`has(object.${name})`), false);
    t.equal(run(`object.spec.${name}`), `error: no such key: ${name}`);
  }
});

const schema: SchemaNode = {
  type: 'object',
  properties: {
    count: { type: 'integer' },
    ratio: { type: 'number' },
    when: { type: 'string', format: 'date-time' },
    span: { type: 'string', format: 'duration' },
    data: { type: 'string', format: 'byte' },
    port: { 'x-kubernetes-int-or-string': true },
    namespace: { type: 'string' },
    'dash-ed': { type: 'boolean' },
    maybe: { type: 'string', nullable: true },
    tags: { type: 'array', items: { type: 'string' }, 'x-kubernetes-list-type': 'set' },
    labels: { type: 'object', additionalProperties: { type: 'string' } },
    items: {
      type: 'array',
      items: { type: 'object', properties: { name: { type: 'string' }, value: { type: 'integer' } } },
      'x-kubernetes-list-type': 'map',
      'x-kubernetes-list-map-keys': ['name'],
    },
  },
};

void t.test('values get their CEL types from an OpenAPI schema', async (t) => {
  const shape = shapeOf(schema, 'self')!;
  const env = kubernetesEnvironment.withStructs(structsOf(shape)).withVariables({ self: shape.type });
  const self = {
    count: 2,
    ratio: 2,
    when: '2024-01-01T00:00:00Z',
    span: '90s',
    data: 'aGk=',
    port: '80%',
    namespace: 'x',
    'dash-ed': true,
    maybe: null,
    tags: ['a', 'b'],
    labels: { k: 'v' },
    items: [
      { name: 'a', value: 1 },
      { name: 'b', value: 2 },
    ],
  };
  const holds = [
    'self.count + 1 == 3',
    'self.ratio / 4.0 == 0.5',
    'self.when.getFullYear() == 2024',
    'self.span == duration("1m30s")',
    'self.data == b"hi"',
    'type(self.port) == string && self.port == "80%"',
    'self.__namespace__ == "x" && self.dash__dash__ed',
    '!has(self.maybe)',
    'self.tags == ["b", "a"] && (self.tags + ["a", "c"]).size() == 3',
    'self.labels["k"] == "v" && self.labels.k == "v"',
    'self.items.exists(item, item.name == "b" && item.value == 2)',
  ];
  for (const expression of holds) {
    const outcome = evaluate(compiled(expression, env), { self: valueOf(shape, self) });
    t.strictSame('error' in outcome ? outcome.error.message : outcome.value, true, expression);
  }
  const unknown = compile('self.items[0].other == 1', env);
  t.match('error' in unknown && unknown.error, /^ERROR: <input>:1:14: undefined field 'other'/);
  const mistyped = compile('self.count == "a"', env);
  t.match('error' in mistyped && mistyped.error, "found no matching overload for '_==_' applied to '(int, string)'");
});

void t.test('escapeProperty turns property names into valid CEL identifiers', async (t) => {
  t.equal(escapeProperty('namespace'), '__namespace__');
  t.equal(escapeProperty('a-b.c/d__e'), 'a__dash__b__dot__c__slash__d__underscores__e');
  t.equal(escapeProperty('1a'), undefined);
  t.equal(escapeProperty('ä'), undefined);
});

void t.test('long strings are processed in linear time', (t) => {
  const ms = cpuMs(() => {
    t.equal(parseDuration('1'.repeat(500_000)), undefined);
    t.ok('error' in evaluate(compiled('double(object)'), { object: `${'1'.repeat(200_000)}x` }));
    const spaces = `a${' '.repeat(500_000)}a`;
    const outcome = evaluate(compiled('object.trim() == object'), { object: fromJson(spaces) });
    t.equal('value' in outcome && outcome.value, true);
  });
  t.ok(ms < 10_000);
  t.end();
});

void t.test('has() is false for a field that an object does not know', async (t) => {
  const object = new FieldsObject(dynType, new Map([['a', 1n]]));
  t.hasStrict(evaluate(compiled('has(object.a) && !has(object.b)'), { object }), { value: true });
});
