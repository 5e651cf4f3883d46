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
