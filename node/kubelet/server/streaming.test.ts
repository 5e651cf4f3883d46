import t from 'tap';
import { runningIdOf } from './streaming.ts';

void t.test('exec reaches a container during its postStart hook, but not during its crash back-off', async (t) => {
  const idOf = (containerID: string) => {
    const status = {
      name: 'c',
      containerID,
      state: { waiting: {} },
      lastState: { terminated: { containerID: 'x://1' } },
    };
    return runningIdOf({ status: { containerStatuses: [status] } } as never, 'c');
  };
  t.equal(idOf('x://2'), '2');
  t.equal(idOf('x://1'), undefined);
});
