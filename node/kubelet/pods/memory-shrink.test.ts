import t from 'tap';
import type { Pod } from '../../../api/types/core-v1.ts';
import { systemClock } from '../../../base/clock.ts';
import { silentLog } from '../../../base/log.ts';
import { seededRandom } from '../../../base/random.ts';
import { eventually } from '../../../testing/eventually.ts';
import { containerState } from '../../cri/types.ts';
import { podCgroupLimits } from '../cgroups/cgroup-limits.ts';
import { container, found, passingProbes, pod, sandbox } from '../testing/pods.ts';
import { PodActions } from './pod-actions.ts';
import { PodWorkers } from './pod-workers.ts';

const usedBytes = 500;
const sideBytes = 10;
const tooMuchCpu = '100';
const limited = (bytes: number, cpu = '1') => ({ limits: { memory: `${bytes}` }, requests: { cpu } });

function podWith(dbBytes: number, cpu?: string): Pod {
  const db = container('db', { resources: limited(dbBytes, cpu) });
  return pod({ containers: [db, container('side', { resources: limited(sideBytes) })] });
}

/**
 * Runs a pod in which `db` uses memory and `side` is started again and again. Users resize `db` during random calls to
 * the runtime and the API server. Resolves with the memory limits of the pod's cgroup, up to a last shrink that fits.
 */
async function limitsAfterResizes(seed: number): Promise<number[]> {
  const random = seededRandom(seed);
  const limits: number[] = [];
  const resizes = Array.from({ length: 10 }, () =>
    podWith([100, 800, 1000][random.below(3)]!, ['1', '2', tooMuchCpu][random.below(3)]),
  );
  resizes.push(podWith(600));
  let stored = podWith(1000);
  const answer = async <T>(value: T): Promise<T> => {
    await new Promise(setImmediate);
    if (limits.length > 0 && random.below(6) === 0) stored = { ...stored, ...resizes.shift() };
    workers.set(stored);
    return value;
  };
  const everyAnswer = {
    items: [sandbox('s0')],
    status: sandbox('s0'),
    timestamp: 1,
    containersStatuses: [found('db', containerState.running)],
    stats: { memory: { workingSetBytes: { value: usedBytes } } },
  };
  let nowMs = 0;
  const patch = (_name: string, _type: string, { status }: Pod) => {
    stored = { ...stored, status: { ...stored.status, ...status } };
    return answer(stored);
  };
  const options = {
    cri: { call: (method: string) => (method === 'PullImage' ? Promise.reject(new Error('no')) : answer(everyAnswer)) },
    cgroups: { prepare: async (prepared: Pod) => limits.push(podCgroupLimits(prepared, -1).memoryBytes ?? Infinity) },
    client: { resource: () => ({ patch }) },
    clock: { ...systemClock, monotonicMs: () => (nowMs += 600_000) }, // every back-off has expired
    log: silentLog,
    recorder: { event: () => {} },
    probes: { watch: () => {}, results: () => passingProbes },
    files: { logDir: () => '/l', terminationMessages: async () => new Map() },
    dns: { servers: [], domain: 'cluster.local' },
    hostIps: [],
    simulates: () => false,
    runtimeNameFor: () => 'test',
    maybeRefetchNode: async () => {},
    resizePending: ({ spec }: Pod) =>
      spec?.containers[0]?.resources?.requests?.['cpu'] === tooMuchCpu ? { reason: 'Deferred' } : undefined,
  };
  const workers = new PodWorkers({ ...options, actions: new PodActions(options as never) } as never);
  workers.start();
  workers.set(stored);
  try {
    await eventually('the last shrink applies', () => limits.includes(600 + sideBytes));
  } finally {
    await workers.stop();
  }
  return limits;
}

void t.test('no resize lowers the memory limit of a pod’s cgroup below the usage, whenever it arrives', async (t) => {
  for (let seed = 1; seed <= 20; seed++) {
    const tooLow = (await limitsAfterResizes(seed)).filter((bytes) => bytes <= usedBytes);
    t.strictSame(tooLow, [], `seed ${seed}`);
  }
});
