import t from 'tap';
import { FlagValues } from '../flags/flags.ts';
import { controllerManagerFlags } from './component-flags.ts';
import { terminatedPodsMaxFrom } from './controllers.ts';

void t.test('a negative --terminated-pod-gc-threshold means no limit, like 0', (t) => {
  const read = (threshold: number): number =>
    terminatedPodsMaxFrom(
      new FlagValues(controllerManagerFlags, new Map([['terminated-pod-gc-threshold', threshold]])),
    );
  t.strictSame([-1, 0, 5].map(read), [0, 0, 5]);
  t.end();
});
