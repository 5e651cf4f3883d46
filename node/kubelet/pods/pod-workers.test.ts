import t from 'tap';
import type { Test } from 'tap';
import type { Pod } from '../../../api/types/core-v1.ts';
import { systemClock } from '../../../base/clock.ts';
import { silentLog } from '../../../base/log.ts';
import { pods } from '../../../client/resources.ts';
import { eventually } from '../../../testing/eventually.ts';
import { containerState, sandboxState } from '../../cri/types.ts';
import { startNode } from '../testing/node.ts';
import { container, found, passingProbes } from '../testing/pods.ts';
import { PodActions } from './pod-actions.ts';
import { PodWorkers } from './pod-workers.ts';

const podWith = (image: string): Pod => ({ metadata: { uid: 'u' }, spec: { containers: [{ name: 'c', image }] } });

/** Runs a pod with a sandbox and no container. `pull` answers image pulls; status patches return `stored.pod`. */
function runPod(t: Test, image: string, pull: () => Promise<never>, more: object = {}) {
  const stored = { pod: podWith(image) };
  const pulled: string[] = [];
  const sandbox = { id: 's', state: sandboxState.ready as number, metadata: { attempt: 0 }, annotations: {} };
  const call = async (method: string, request: { image: { image: string } }) => {
    if (method === 'StopPodSandbox') sandbox.state = sandboxState.notReady;
    if (method !== 'PullImage') return { items: [sandbox], status: sandbox, timestamp: 1 };
    pulled.push(request.image.image);
    return pull();
  };
  const options = {
    cri: { call },
    client: { resource: () => ({ patch: async () => stored.pod }) },
    clock: { ...systemClock, monotonicMs: () => 0 }, // no back-off expires
    log: silentLog,
    recorder: { event: () => {} },
    files: {
      podDir: () => '/p',
      logDir: () => '/l',
      terminationMessages: async () => new Map(),
      removeEmptyDirs: async () => {},
      remove: async () => {},
    },
    dns: { servers: [], domain: 'cluster.local' },
    hostIps: [],
    simulates: () => false,
    runtimeNameFor: () => 'test',
    maybeRefetchNode: async () => {},
    ...more,
  };
  const actions = new PodActions(options as never);
  const workers = new PodWorkers({ ...options, actions } as never);
  t.teardown(() => {
    workers.gone('u');
    return workers.stop();
  });
  workers.start();
  workers.set(stored.pod);
  return { actions, workers, pulled, stored };
}

/** Returns a pull that lasts until the test ends. */
const longPull = (t: Test) => () => new Promise<never>((_, reject) => t.teardown(() => reject(new Error('ended'))));

void t.test('the kubelet stops without waiting for an image pull', async (t) => {
  const { actions, workers, pulled } = runPod(t, 'large', longPull(t));
  await eventually('the pull begins', () => pulled.length > 0);
  let isStopped = false;
  actions.close();
  void workers.stop().then(() => (isStopped = true));
  await eventually('the workers stop', () => isStopped);
});

void t.test('an eviction or a node shutdown ends a pod without waiting for its image pull', async (t) => {
  const { workers, pulled } = runPod(t, 'large', longPull(t));
  await eventually('the pull begins', () => pulled.length > 0);
  workers.disrupt('u', { reason: 'Evicted', message: '', graceMs: 0, isDisruption: true });
  await eventually('the pod ends', () => workers.hasEnded('u'));
});

void t.test('during an image pull, the status follows the other containers, and their end ends the pod', async (t) => {
  const sandbox = { id: 's', state: sandboxState.ready as number, metadata: { attempt: 0 }, annotations: {} };
  const app = { ...found('c', containerState.running) };
  const probed = { ...passingProbes };
  let pulls = 0;
  const call = async (method: string) => {
    if (method === 'StopPodSandbox') sandbox.state = sandboxState.notReady;
    if (method === 'PullImage' && ++pulls > 0) return longPull(t)();
    return { items: [sandbox], status: sandbox, timestamp: 1, containersStatuses: [{ ...app }] };
  };
  const probes = { watch: () => {}, forget: () => {}, results: () => probed };
  const { workers, stored } = runPod(t, 'app', longPull(t), { cri: { call }, probes });
  const ephemeralContainers = [{ name: 'debug', image: 'large' }];
  const spec = { containers: [container('c')], ephemeralContainers, restartPolicy: 'Never' } as Required<Pod>['spec'];
  workers.set({ ...stored.pod, spec });
  const isReady = () => workers.withLatestStatus(stored.pod).status?.containerStatuses?.[0]?.ready;
  await eventually('the pull begins', () => pulls > 0);
  t.equal(isReady(), true);
  probed.ready = false;
  workers.set({ metadata: { uid: 'u', generation: 2 }, spec: { ...spec, activeDeadlineSeconds: 600 } });
  await eventually('the container is not ready', () => isReady() === false);
  t.not(workers.withLatestStatus(stored.pod).status?.observedGeneration, 2, 'an edit waits for the next sync');
  app.state = containerState.exited;
  await eventually('the pod ends', () => workers.hasEnded('u'));
  t.equal(pulls, 1);
});

void t.test('a pod that is evicted before its admission ends', async (t) => {
  const { workers } = runPod(t, 'large', longPull(t), {
    cri: { call: async () => ({ items: [], containers: [] }) },
    admit: () => undefined,
  });
  workers.disrupt('u', { reason: 'Evicted', message: '', graceMs: 0, isDisruption: true });
  await eventually('the pod ends', () => workers.hasEnded('u'));
});

void t.test('a new image ends the back-off, even if the response to a status patch shows it first', async (t) => {
  const { workers, pulled, stored } = runPod(t, 'typo', () => {
    stored.pod = podWith('right');
    return Promise.reject(new Error('not found'));
  });
  const reason = () => workers.withLatestStatus(stored.pod).status?.containerStatuses?.[0]?.state?.waiting?.reason;
  await eventually('the pull fails', () => reason() === 'ErrImagePull');
  await new Promise(setImmediate);
  workers.set(stored.pod);
  await eventually('the new image is pulled', () => pulled.includes('right'));
});

for (const [source, seconds] of Object.entries({ file: 30, api: 2 })) {
  void t.test(`a pod that disappears from the source "${source}" gets ${seconds} s to stop`, async (t) => {
    const timeouts: number[] = [];
    const sandbox = { id: 's', annotations: {} };
    const containersStatuses = [found('c', containerState.running)];
    const call = async (method: string, { timeout }: { timeout: number }) =>
      method === 'StopContainer'
        ? new Promise(() => timeouts.push(timeout))
        : { items: [sandbox], status: sandbox, timestamp: 1, containersStatuses };
    const { workers, stored } = runPod(t, 'app', longPull(t), { cri: { call }, probes: { watch: () => {} } });
    workers.set({ ...stored.pod, metadata: { uid: 'u', annotations: { 'kubernetes.io/config.source': source } } });
    workers.gone('u');
    await eventually('the container is stopped', () => timeouts.length > 0);
    t.strictSame(timeouts, [seconds]);
  });
}

void t.test('a sandbox failure that the kubelet finds itself is not reported as an rpc error', async (t) => {
  const messages: string[] = [];
  runPod(t, 'app', longPull(t), {
    cri: { call: async () => ({ items: [] }) },
    admit: () => undefined,
    sources: { runtimeHandler: () => Promise.reject(new Error('no such class')) },
    recorder: { event: (...args: string[]) => messages.push(args[4] ?? '') },
  });
  await eventually('the failure is reported', () => messages.length > 0);
  t.equal(messages[0], 'Failed to create pod sandbox: no such class');
});

void t.test('a container in an unknown state does not make its pod succeed', async (t) => {
  const sandbox = { id: 's', state: sandboxState.notReady, annotations: {} };
  const containersStatuses = [found('c', containerState.unknown)];
  const call = async () => ({ items: [sandbox], status: sandbox, timestamp: 1, containersStatuses });
  const probes = { forget: () => {}, results: () => ({}) };
  const { workers, stored } = runPod(t, 'app', longPull(t), { cri: { call }, probes });
  workers.set({ ...stored.pod, spec: { containers: [{ name: 'c', image: 'app' }], restartPolicy: 'Never' } });
  const phase = () => workers.withLatestStatus(stored.pod).status?.phase;
  await eventually('the pod has a phase', () => phase() !== undefined);
  t.equal(phase(), 'Failed');
});

void t.test('a static pod whose file returns during its clean-up reports to its mirror pod', async (t) => {
  const uids: unknown[] = [];
  const patch = async (_name: string, _type: string, body: Pod) => uids.push(body.metadata?.uid) && body;
  const { workers, stored } = runPod(t, 'app', longPull(t), {
    cri: { call: async () => ({ items: [] }) },
    client: { resource: () => ({ patch }) },
    admit: () => undefined,
  });
  workers.gone('u');
  workers.set(stored.pod, 'mirror');
  await eventually('a status is written', () => uids.length > 0);
  t.equal(uids[0], 'mirror');
});

for (const [what, items] of Object.entries({ sandbox: [], container: undefined })) {
  void t.test(`a ${what} that cannot be created is retried soon at first, and later every 10 s`, async (t) => {
    let nowMs = 0;
    const triesMs: number[] = [];
    let isActing = false;
    const after = (delayMs: number, action: () => void) => {
      if (isActing) return () => {}; // an action takes no time
      return systemClock.after(0, () => {
        nowMs += delayMs;
        action();
      });
    };
    const { actions } = runPod(t, 'not a name', longPull(t), {
      ...(items && { cri: { call: async () => ({ items }) } }),
      clock: { ...systemClock, monotonicMs: () => nowMs, after },
      admit: () => undefined,
      sources: { runtimeHandler: () => Promise.reject(new Error('no such class')) },
      recorder: { event: (...args: unknown[]) => args.includes('InspectFailed') || triesMs.push(nowMs) },
    });
    const perform = actions.perform.bind(actions);
    actions.perform = (...args) => {
      isActing = true;
      return perform(...args).finally(() => (isActing = false));
    };
    await eventually('it fails 40 times', () => triesMs.length >= 40);
    const delayMsAfter = (i: number): number => Math.round(triesMs[i + 1]! - triesMs[i]!);
    t.ok(delayMsAfter(3) < 3000);
    t.equal(delayMsAfter(38), 10_000);
  });
}

void t.test('a pod that is deleted with a grace period of 0 still runs its preStop hook', async (t) => {
  const { create, phase, client, reasons } = await startNode(t);
  // this hook is invalid, so its run shows as an event
  create('a', {
    terminationGracePeriodSeconds: 0,
    containers: [container('c', { lifecycle: { preStop: { tcpSocket: { port: 1 } } } })],
  });
  await eventually('the pod runs', () => phase('a') === 'Running');
  const metadata = { finalizers: ['example.com/keep'] };
  await client.resource(pods).patch('a', 'merge', { metadata }, 'default');
  await client.resource(pods).delete('a', 'default', { gracePeriodSeconds: 0 });
  await eventually('the hook has run', () => reasons().includes('FailedPreStopHook'));
});

void t.test('a postStart hook that the pod’s deletion interrupts is not reported as failed', async (t) => {
  const { create, get, client, reasons } = await startNode(t);
  const hooked = container('c', { lifecycle: { postStart: { sleep: { seconds: 600 } } } });
  create('a', { containers: [hooked] });
  await eventually('the container has started', () => reasons().includes('Started'));
  await client.resource(pods).delete('a', 'default', { gracePeriodSeconds: 1 });
  await eventually('the pod is gone', () => get('a') === undefined && reasons().includes('Killing'));
  t.notOk(reasons().includes('FailedPostStartHook'));
});

void t.test('a pod that shrinks during its image pull frees the room at once', async (t) => {
  const requesting = (cpu: string): Pod => ({
    metadata: { uid: 'u' },
    spec: { containers: [container('c', { resources: { requests: { cpu } } })] },
  });
  let held: Pod[] | undefined;
  const sandbox = { id: 's', state: sandboxState.ready, metadata: { attempt: 0 }, annotations: {} };
  let pulls = 0;
  const call = async (method: string) => {
    if (method === 'PullImage' && ++pulls > 0) return longPull(t)();
    return pulls > 0 ? { items: [] } : { items: [sandbox], status: sandbox, timestamp: 1 };
  };
  const admit = (_: Pod, others: Pod[]) => {
    held = others;
    return { reason: 'Test', message: '' };
  };
  const { workers } = runPod(t, 'app', longPull(t), { cri: { call }, admit });
  workers.set(requesting('2'));
  await eventually('the pull begins', () => pulls > 0);
  workers.set(requesting('1'));
  workers.set({ metadata: { uid: 'other' } });
  await eventually('another pod is checked', () => held !== undefined);
  t.strictSame(held?.[0]?.spec?.containers, requesting('1').spec?.containers);
});

void t.test('a pod has ended before its volumes are unmounted', async (t) => {
  const unmounted = Promise.withResolvers<void>();
  const { workers } = runPod(t, 'large', longPull(t), { csi: { unpublishAll: () => unmounted.promise } });
  workers.disrupt('u', { reason: 'Terminated', message: '', graceMs: 0, isDisruption: true });
  await eventually('the pod ends', () => workers.hasEnded('u'));
  t.equal(workers.isUnmounted('u'), false);
  unmounted.resolve();
  await eventually('its volumes are unmounted', () => workers.isUnmounted('u'));
});
