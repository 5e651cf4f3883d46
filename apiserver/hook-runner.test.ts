import t from 'tap';
import { silentLog } from '../base/log.ts';
import { HookRunner } from './hook-runner.ts';
import { FakeStore } from './testing/fake-context.ts';

void t.test('HookRunner warns of a hook that keeps failing, but not of a brief conflict', async (t) => {
  const warnings: object[] = [];
  const err = new Error('permission denied');
  const failing = (name: string, times: number) => ({
    name,
    run: () => (times-- > 0 ? Promise.reject(err) : Promise.resolve()),
  });
  const log = { ...silentLog, warn: (fields: object) => void warnings.push(fields) };
  const runner = new HookRunner([failing('brief', 1), failing('lasting', 11)], log);
  await runner.run(new FakeStore());
  runner.stop();
  t.strictSame(warnings, [{ hook: 'lasting', err }]);
});
