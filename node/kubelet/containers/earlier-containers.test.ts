import t from 'tap';
import type { ContainerStatus, Pod } from '../../../api/types/core-v1.ts';
import { earlierContainers } from './earlier-containers.ts';

const startedAt = '1970-01-01T00:00:01Z';
const ended = (id: string, exitCode: number) => ({
  terminated: { exitCode, startedAt, finishedAt: '1970-01-01T00:00:03Z', containerID: `kuorum-embedded://${id}` },
});

function runsOf(status: Partial<ContainerStatus>): string[] {
  const container = { name: 'c', image: 'i' };
  const containerStatuses = [{ image: 'i', imageID: '', ready: true, restartCount: 2, ...status, name: 'c' }];
  const pod: Pod = { spec: { containers: [container] }, status: { containerStatuses } };
  return earlierContainers(pod).map(({ attempt, id, end, startedAtMs }) =>
    [attempt, id, startedAtMs, end ? `exited with ${end.exitCode} at ${end.atMs}` : 'runs'].join(' '),
  );
}

void t.test('earlierContainers finds the last two runs of a simulated container', (t) => {
  const containerID = 'kuorum-embedded://now';
  const running = { running: { startedAt } };
  const cases: Readonly<Record<string, readonly [Partial<ContainerStatus>, readonly string[]]>> = {
    running: [{ containerID, state: running }, ['2 now 1000 runs']],
    'running after a crash': [
      { containerID, state: running, lastState: ended('before', 1) },
      ['1 before 1000 exited with 1 at 3000', '2 now 1000 runs'],
    ],
    'waiting for a restart': [
      { containerID, state: { waiting: { reason: 'CrashLoopBackOff' } }, lastState: ended('now', 1) },
      ['2 now 1000 exited with 1 at 3000'],
    ],
    ended: [{ containerID, state: ended('now', 0) }, ['2 now 1000 exited with 0 at 3000']],
    'never started': [{ state: { waiting: { reason: 'ContainerCreating' } } }, []],
    'a real container is ignored': [{ containerID: 'containerd://now', state: running }, []],
  };
  for (const [name, [status, runs]] of Object.entries(cases)) t.strictSame(runsOf(status), runs, name);
  t.end();
});
