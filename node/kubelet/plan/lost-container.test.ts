import t from 'tap';
import { simulatedRuntimeName } from '../../../api/extensions/simulated-runtime.ts';
import { container, observed, pod } from '../testing/pods.ts';
import { finalStatusOfLost } from './lost-container.ts';

void t.test('an ended container that the runtime has lost stays ended, unless its run was simulated', async (t) => {
  const staysEnded = (runtime: string): boolean => {
    const ended = { name: 'c', containerID: `${runtime}://1`, state: { terminated: { exitCode: 0 } } };
    const subject = { ...pod({ restartPolicy: 'Never' }), status: { containerStatuses: [ended as never] } };
    return finalStatusOfLost({ pod: subject, observed: observed([], []) }, container('c')) !== undefined;
  };
  t.strictSame(['kuorum', simulatedRuntimeName].map(staysEnded), [true, false]);
});
