import t from 'tap';
import { silentLog } from '../base/log.ts';
import { HookRunner } from './hook-runner.ts';
import { UnreadableError } from './storage/etcd-client.ts';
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

void t.test('an object that cannot be decrypted does not keep the server from becoming ready', async (t) => {
  const err = new UnreadableError([{ key: '/registry/configmaps/kube-system/a', why: 'no matching key' }]);
  const runner = new HookRunner([{ name: 'reads', run: () => Promise.reject(err) }], silentLog);
  t.teardown(() => runner.stop());
  await runner.run(new FakeStore());
  for (const each of runner.checks) t.doesNotThrow(() => each.check());
});
