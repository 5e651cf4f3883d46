/** The work of an evaluation must not grow much faster than its cost. */
import t from 'tap';
import { seededRandom, type Random } from '../../base/random.ts';
import { compile, evaluate } from './cel.ts';
import { fromJson, toJson } from './json-values.ts';
import { kubernetesEnvironment } from './kubernetes-environment.ts';
import { dynType } from './types.ts';

const environment = kubernetesEnvironment.withVariables({ object: dynType });

function run(expression: string, object: object = {}): { result: unknown; cost: number } {
  const program = compile(expression, environment);
  if ('error' in program) throw new Error(program.error);
  const outcome = evaluate(program, { object: fromJson(object) });
  return { result: 'error' in outcome ? outcome.error.message : toJson(outcome.value), cost: outcome.cost };
}

const numbers = Array.from({ length: 200 }, (_, i) => i);

void t.test('a cheap operation in a loop does not read a whole map or list each time', async (t) => {
  let reads = 0;
  const counting = <T extends object>(target: T): T =>
    new Proxy(target, {
      get: (of, key) => (reads++, Reflect.get(of, key)),
      getOwnPropertyDescriptor: (of, key) => (reads++, Reflect.getOwnPropertyDescriptor(of, key)),
    });
  const map: Record<string, number> = Object.fromEntries(numbers.map((i) => [`k${i}`, i]));
  const object = { numbers, list: counting(numbers), map: counting(map) };
  for (const check of [
    'object[n < 0 ? "" : "map"].size() > 0',
    'object.map != {"a": n}',
    'object.map.exists(key, n >= 0)',
    'object.list.slice(n, n + 1) == [n]',
    '!sets.intersects(object.list, [n].filter(m, false))',
    '([n] + object.list + [n] + object.list)[201] == n',
    '[object.list] == [object.numbers]',
    '[object.list].flatten()[n] == n',
    '"%s".format([object.list]) != ""',
    '[object.list].flatten()[200] == 0 || true',
  ]) {
    reads = 0;
    t.equal(run(`object.numbers.all(n, ${check})`, object).result, true, check);
    t.ok(reads < 20 * numbers.length, `${check}: ${reads} reads`);
  }
  map['added'] = 1;
  t.equal(run('object.map.size()', object).result, 201, 'a later evaluation sees a change');
});

/** Returns an int expression with nested loops. `leaf` writes each operand, given the variables in scope. */
function randomSum(random: Random, leaf: (name: string, innermost: string) => string, names: string[]): string {
  const next = (scope = names): string => randomSum(random, leaf, scope);
  const name = `v${names.length}`;
  const choice = names.length > 3 ? 0 : random.below(5);
  if (choice === 2) return `(${next()} - ${next()})`;
  if (choice > 2) return `[${next()}, 1, 3].map(${name}, ${next([...names, name])}).sum()`;
  return leaf(names[random.below(names.length)]!, names.at(-1)!);
}

void t.test('a node that a loop runs only once has the same result and cost as if it ran each time', async (t) => {
  for (let seed = 1; seed <= 100; seed++) {
    const outcome = (leaf: (name: string, innermost: string) => string): object =>
      run(`[1, 2].map(v0, ${randomSum(seededRandom(seed), leaf, ['v0'])})`);
    // both read two variables, but the second form depends on the innermost loop
    t.strictSame(
      outcome((name) => `(${name} + ${name} * 0)`),
      outcome((name, innermost) => `(${name} + ${innermost} * 0)`),
      `seed ${seed}`,
    );
  }
});

void t.test('string functions count code points, not UTF-16 units', async (t) => {
  const object = { text: 'a😀b😀' };
  const calls = 'size() charAt(3) charAt(4) indexOf("😀",2) lastIndexOf("😀",2) lastIndexOf("") substring(1,3)';
  const results = calls.split(' ').map((call) => run(`object.text.${call}`, object).result);
  t.strictSame(results, [4, '😀', '', 3, 1, 4, '😀b']);
});

void t.test('doubling a list ends at a size limit', async (t) => {
  const doubled = (times: number): unknown => run(`[[1, 2]]${'.map(a, a + a)'.repeat(times)}[0].size()`).result;
  t.equal(doubled(20), 2 ** 21);
  t.equal(doubled(40), 'list size exceeds maximum allowed (10000000)');
});

const tooMuchWork = 'operation cancelled: actual cost limit exceeded';

void t.test('steps that cost nothing end at the work limit', async (t) => {
  const filtered = (size: number, filter: string): unknown =>
    run(`[lists.range(${size})].all(l, l.all(a, l.filter(b, ${filter}) == []))`).result;
  t.equal(filtered(200, 'false'), true);
  t.equal(filtered(2500, 'false'), tooMuchWork);
  t.equal(filtered(200, `${'false && b == a || '.repeat(100)}false`), tooMuchWork);
});

void t.test('a call with several possible overloads costs one unit, unless Kubernetes prices it by name', async (t) => {
  const object = { text: 'a'.repeat(1000), list: numbers };
  const costs = {
    '0 in object.list': 3,
    'object.text + object.text': 5,
    'object.text < object.text': 5,
    'size(bytes(object.text))': 4,
    'object.list.sort()': 3,
    'object.text + "a"': 103,
    'object.list.max()': 202,
  };
  for (const [expression, cost] of Object.entries(costs)) t.equal(run(expression, object).cost, cost, expression);
});

void t.test('a call with several possible overloads counts against the work limit', async (t) => {
  const texts = (length: number): string[] => Array.from({ length }, (_, i) => `10.0.${i}`);
  const subset = 'object.a.all(x, x in object.b)';
  t.equal(run(subset, { a: texts(1000), b: texts(1000) }).result, true);
  t.equal(run(subset, { a: texts(100), b: texts(100_000) }).result, tooMuchWork);
  t.equal(run('object.a.sort()[0] + object.a.sortBy(x, x)[1]', { a: texts(5000) }).result, '10.0.010.0.1');
  t.equal(run('object.a.sort()', { a: numbers.map(() => 'a'.repeat(50_000)) }).result, tooMuchWork);
  t.equal(run(`[object.a]${'.map(a, dyn(a + a))'.repeat(40)}`, { a: 'a' }).result, tooMuchWork);
});
