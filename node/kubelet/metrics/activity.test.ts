import t from 'tap';
import { systemClock } from '../../../base/clock.ts';
import { KubeletActivity } from './activity.ts';

void t.test('a container’s exit is counted once', (t) => {
  const activity = new KubeletActivity(systemClock);
  const statusWith = (state: object) => ({
    initContainerStatuses: [{ name: 'c', image: '', imageID: '', ready: false, restartCount: 0, state }],
  });
  const ended = statusWith({ terminated: { exitCode: 139, reason: 'Error' } });
  activity.reported(statusWith({ running: {} }), ended);
  activity.reported(ended, ended);
  t.strictSame(
    [...activity.terminations.values()],
    [{ labels: { container_type: 'init_container', exit_code: '139', reason: 'Error' }, count: 1 }],
  );
  t.end();
});
