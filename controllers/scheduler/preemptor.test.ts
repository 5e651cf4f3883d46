import t from 'tap';
import { systemClock } from '../../base/clock.ts';
import { silentLog } from '../../base/log.ts';
import { Preemptor, type PreemptorOptions } from './preemptor.ts';

void t.test('Preemptor pins the resource version that it has seen while it deletes victims', async (t) => {
  const calls: string[] = [];
  const client = {
    pinSeenVersion: () => (calls.push('hold'), () => calls.push('release')),
    resource: () => ({ patch: async () => calls.push('patch'), delete: async () => calls.push('delete') }),
  };
  const preemptor = new Preemptor({
    client,
    recorderOf: () => ({ event() {} }),
    nominations: { lowerOn: () => [] },
    requeue: () => false,
    clock: systemClock,
    log: silentLog,
  } as unknown as PreemptorOptions);
  const victims = [{ metadata: { name: 'low' } }];
  await preemptor.execute({}, { node: 'n1', victims });
  t.strictSame(calls.splice(0), ['hold', 'patch', 'delete', 'release']);
  await preemptor.executeForGroup({} as Parameters<Preemptor['executeForGroup']>[0], {}, victims);
  t.strictSame(calls, ['hold', 'patch', 'delete', 'release']);
});
