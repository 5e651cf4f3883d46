import t from 'tap';
import { systemClock } from '../../../base/clock.ts';
import { silentLog } from '../../../base/log.ts';
import { eventually } from '../../../testing/eventually.ts';
import { PodActions, type PodActionsOptions } from './pod-actions.ts';
import type { ObservedPod } from '../plan/observed-pod.ts';
import { newRecord } from '../plan/pod-record.ts';
import { apiPodSources } from '../sources/pod-sources.ts';
import { featuresOf } from '../runtime/runtime-features.ts';

void t.test('a failed container stop is retried after a delay, with only one event', async (t) => {
  const seen = { stops: 0, events: 0, wakes: 0 };
  const pauses: (() => void)[] = [];
  const actions = new PodActions({
    cri: { call: () => Promise.reject(new Error(`no ${++seen.stops}`)) },
    clock: { ...systemClock, after: (_delayMs: number, action: () => void) => pauses.push(action) },
    log: silentLog,
    recorder: { event: () => seen.events++ },
    changed: () => seen.wakes++,
  } as unknown as PodActionsOptions);
  const record = { ...newRecord('u'), pod: {} };
  const stop = (): void => {
    actions.stopInBackground(record, {
      type: 'stop-container',
      id: 'id',
      name: 'c',
      graceMs: 0,
      why: 'Stopping container c',
      replaced: false,
    });
  };
  stop();
  await eventually('the retry delay begins', () => pauses.length === 1);
  stop();
  t.strictSame(seen, { stops: 1, events: 1, wakes: 0 }, 'nothing happens before the delay ends');
  pauses[0]?.();
  await eventually('a new sync of the pod is requested', () => seen.wakes === 1);
  stop();
  await eventually('the second retry delay begins', () => pauses.length === 2);
  t.strictSame(seen, { stops: 2, events: 1, wakes: 1 });
});

void t.test('the runtime gets one stop for each deadline of a pod, however often the pod is synced', async (t) => {
  let nowMs = 0;
  const timeouts: number[] = [];
  const actions = new PodActions({
    cri: { call: (_: string, { timeout }: { timeout: number }) => new Promise(() => timeouts.push(timeout)) },
    clock: { ...systemClock, monotonicMs: () => nowMs },
    recorder: { event: () => {} },
  } as unknown as PodActionsOptions);
  const record = { ...newRecord('u'), pod: {}, endsAtMs: 30_000 };
  const sync = async (planningMs: number): Promise<void> => {
    const graceMs = record.endsAtMs - nowMs;
    nowMs += planningMs;
    actions.stopInBackground(record, { type: 'stop-container', id: 'i', name: 'c', graceMs, why: '', replaced: false });
    await new Promise(setImmediate);
  };
  for (const planningMs of [3, 2, 1, 0]) await sync(planningMs);
  t.strictSame(timeouts, [30]);
  record.endsAtMs = 10_000;
  for (const planningMs of [3, 2, 1, 0]) await sync(planningMs);
  t.strictSame(timeouts, [30, 10]);
});

void t.test('a pod with hostUsers: false gets no sandbox from a runtime without user namespaces', async (t) => {
  const calls: string[] = [];
  const events: string[] = [];
  const actions = new PodActions({
    cri: { call: (method: string) => Promise.resolve(calls.push(method)) },
    clock: systemClock,
    log: silentLog,
    recorder: {
      event: (_ref: unknown, _pod: unknown, _type: string, reason: string, why: string) =>
        events.push(`${reason}: ${why}`),
    },
    files: { logDir: () => '/l' },
    dns: { servers: ['192.0.2.1'], domain: 'cluster.local' },
    features: () => featuresOf({}),
    sources: { runtimeHandler: async () => '' },
    userNamespaces: { missing: async () => 'add the line ann:165536:65536' },
    simulates: () => false,
  } as unknown as PodActionsOptions);
  const pod = { metadata: { uid: 'u' }, spec: { hostUsers: false, containers: [] } };
  const observed = { sandboxes: [], containers: [] } as unknown as ObservedPod;
  await actions.perform({ ...newRecord('u'), pod }, observed, { type: 'create-sandbox', attempt: 0 });
  t.strictSame(calls, []);
  t.match(events, [
    /FailedCreatePodSandBox: .*`spec.hostUsers: false`, runtime does not support user namespaces.*add the line/,
  ]);
});

void t.test('a sandbox gets the handler of its RuntimeClass, not the name of the class', async (t) => {
  const handlers: string[] = [];
  const client = { resource: () => ({ get: async (name: string) => ({ handler: `handler of ${name}` }) }) };
  const actions = new PodActions({
    cri: { call: async (_: string, request: { runtimeHandler: string }) => handlers.push(request.runtimeHandler) },
    clock: systemClock,
    log: silentLog,
    files: { logDir: () => '/l' },
    dns: { servers: ['192.0.2.1'], domain: 'cluster.local' },
    sources: apiPodSources(client as never, {} as never, systemClock),
    simulates: () => false,
  } as unknown as PodActionsOptions);
  const observed = { sandboxes: [], containers: [] } as unknown as ObservedPod;
  for (const runtimeClassName of ['gvisor', undefined]) {
    const pod = { metadata: { uid: 'u' }, spec: { runtimeClassName, containers: [] } };
    await actions.perform({ ...newRecord('u'), pod }, observed, { type: 'create-sandbox', attempt: 0 });
  }
  t.strictSame(handlers, ['handler of gvisor', '']);
});

void t.test('a container starts with the handler of its sandbox, even if the RuntimeClass is gone', async (t) => {
  const calls: string[] = [];
  const features = { userNamespaces: true, recursiveReadOnlyMounts: true };
  const actions = new PodActions({
    cri: { call: async (method: string) => calls.push(method) && { image: { id: 'i' }, containerId: 'c' } },
    clock: systemClock,
    recorder: { event: () => {} },
    files: { logDir: () => '/l', containerMounts: async () => [] },
    dns: { servers: ['192.0.2.1'], domain: 'cluster.local' },
    features: () => featuresOf({ runtimeHandlers: [{ name: 'crun', features }] }),
    sources: { runtimeHandler: () => Promise.reject(new Error('not found')), services: () => [] },
    userNamespaces: { of: async () => ({}) },
    node: () => ({}),
    hostIps: [],
    simulates: () => false,
    isSimulated: () => false,
  } as unknown as PodActionsOptions);
  const container = { name: 'c', image: 'i:1' };
  const pod = { spec: { runtimeClassName: 'gone', hostUsers: false, containers: [container] } };
  const sandboxes = [{ id: 's', runtimeHandler: 'crun', metadata: {}, annotations: {} }];
  const start = { type: 'start-container', container, attempt: 0, sandboxId: 's', round: 0 } as const;
  await actions.perform({ ...newRecord('u'), pod }, { sandboxes, containers: [] } as unknown as ObservedPod, start);
  t.strictSame(calls, ['ImageStatus', 'CreateContainer', 'StartContainer']);
});

void t.test('CSI volumes are refreshed although an earlier step of the refresh fails', async (t) => {
  let refreshes = 0;
  const actions = new PodActions({
    clock: systemClock,
    log: silentLog,
    files: { podDir: () => '/nowhere' },
    node: () => ({}),
    userNamespaces: { giveFiles: () => Promise.reject(new Error('the disk is full')) },
    csi: { refresh: async () => void refreshes++ },
  } as unknown as PodActionsOptions);
  await actions.refreshVolumes(newRecord('u'), {});
  t.equal(refreshes, 1);
});
