import t from 'tap';
import { compile } from '../cel.ts';
import { kubernetesEnvironment } from '../kubernetes-environment.ts';

void t.test('compile refuses expressions that are too deep, or whose macros expand too far', (t) => {
  const refusal = { error: 'ERROR: <input>:-1:0: expression is too complex', stage: 'compilation' };
  for (const chain of ['+1'.repeat(30_000), '[0]'.repeat(30_000), '.optMap(x, x)'.repeat(40)]) {
    t.strictSame(compile(`dyn([${'1,'.repeat(500)}])${chain}`, kubernetesEnvironment), refusal, chain.slice(0, 13));
  }
  t.notOk('error' in compile(`true${' || 1 == 2'.repeat(1_000)}`, kubernetesEnvironment), 'a long one is accepted');
  t.end();
});

void t.test('compile refuses expressions whose types grow too large', (t) => {
  const ids = Array.from({ length: 18 }, (_, i) => i);
  const declared = ids.map((i) => `[[]].all(l${i}, `).join('');
  const links = ids.slice(1).map((i) => `l${i - 1} == [{l${i}[0]: l${i}[0]}]`);
  const cases = {
    'a type doubles in each step': `[1]${'.map(a, {a: a})'.repeat(12)}`,
    'type parameters double it later': `${declared}${links.join(' && ')}${')'.repeat(ids.length)}`,
    'many nodes have a large type': `[1]${'.map(a, {a: a})'.repeat(8)}.all(a, ${'a == a && '.repeat(5000)}true)`,
  };
  for (const [title, expression] of Object.entries(cases)) {
    t.match(compile(expression, kubernetesEnvironment), { error: /expression is too complex$/ }, title);
  }
  t.notOk('error' in compile(`[1]${'.map(a, {a: a})'.repeat(8)}`, kubernetesEnvironment), 'a smaller type');
  t.notOk('error' in compile(`${'1<2||'.repeat(19_000)}true`, kubernetesEnvironment), 'many small types');
  t.end();
});
