import t from 'tap';
import { TestClock } from '../../../base/testing/test-clock.ts';
import { eventually } from '../../../testing/eventually.ts';
import type { CriClient } from '../../cri/client.ts';
import { ContainerStopper } from './container-stopper.ts';
import { container, pod } from '../testing/pods.ts';

function runtime() {
  const clock = new TestClock();
  const calls: string[] = [];
  const ends = new Map<string, () => void>();
  /** A fake CRI call. It stays pending until the test calls `end` with its name. */
  const call = (method: string, request: { containerId: string; timeout: number; cmd?: string[] }) => {
    const name = method === 'ExecSync' ? `hook ${request.containerId}` : request.containerId;
    calls.push(method === 'ExecSync' ? name : `${name} ${request.timeout} s`);
    return new Promise((resolve) => ends.set(name, () => resolve({ exitCode: 0 })));
  };
  const closing = new AbortController();
  const options = { cri: { call } as unknown as CriClient, clock, isSimulated: () => false };
  const stopper = new ContainerStopper(options, closing.signal);
  const stop = (name: string, more: object = {}, untilMs = 10_000, isCurrent = () => true): Promise<void> => {
    const lifecycle = { preStop: { exec: { command: ['x'] } } };
    const action = { type: 'stop-container', id: name, name, graceMs: 0, why: '', replaced: false, ...more } as const;
    const of = pod({
      containers: [container('c')],
      initContainers: [container('side', { lifecycle }), container('first')],
    });
    return stopper.stop({ pod: of, action, untilMs, isCurrent, event: () => {} });
  };
  return { clock, calls, closing, options, stop, end: (name: string) => ends.get(name)?.() };
}

void t.test('containers get SIGTERM in order, within the shared grace period', async (t) => {
  const { clock, calls, stop, end } = runtime();
  const all = [stop('c'), stop('side', { after: ['c'] }), stop('first', { after: ['c', 'side'] })];
  await eventually('the sidecar’s hook runs while the container stops', () => calls.length === 2);
  t.strictSame(calls, ['c 10 s', 'hook side']);
  end('hook side');
  clock.advance(4000);
  end('c');
  await eventually('the sidecar is next', () => calls.length === 3);
  t.equal(calls[2], 'side 6 s');
  clock.advance(5500);
  end('side');
  await eventually('the other sidecar is stopped last', () => calls.length === 4);
  t.equal(calls[3], 'first 2 s', 'no container gets less than two seconds');
  end('first');
  await Promise.all(all);
  t.equal(clock.pendingTimers, 0);
});

void t.test('SIGTERM is delayed until Services stop routing to a deleted pod; a restart is not delayed', async (t) => {
  const { clock, calls, options, end } = runtime();
  let release = (): void => {};
  const untilUnused = (): Promise<void> => new Promise((resolve) => (release = resolve));
  const stopper = new ContainerStopper({ ...options, untilUnused }, new AbortController().signal);
  const stop = (name: string, deletionTimestamp?: string): Promise<void> => {
    const action = { type: 'stop-container', id: name, name, graceMs: 0, why: '', replaced: false } as const;
    const { metadata, ...of } = pod({ containers: [container(name)] });
    const deleted = { ...of, metadata: { ...metadata, ...(deletionTimestamp && { deletionTimestamp }) } };
    return stopper.stop({ pod: deleted, action, untilMs: 10_000, isCurrent: () => true, event: () => {} });
  };
  const all = [stop('deleted', '2026-01-01T00:00:00Z'), stop('restarted')];
  await eventually('the container that restarts gets SIGTERM', () => calls.length === 1);
  t.strictSame(calls, ['restarted 10 s']);
  release();
  await eventually('the deleted pod’s container gets SIGTERM', () => calls.length === 2);
  end('deleted');
  end('restarted');
  await Promise.all(all);
  t.equal(clock.pendingTimers, 0);
});

void t.test('a container or a hook that uses up the grace period does not delay others', async (t) => {
  const { clock, calls, stop, end } = runtime();
  const all = [stop('c'), stop('side', { after: ['c'] })];
  await eventually('both begin to stop', () => calls.length === 2);
  clock.advance(10_000);
  await eventually('the sidecar is stopped', () => {
    clock.advance(0);
    return calls.length === 3;
  });
  t.equal(calls[2], 'side 2 s');
  end('c');
  end('side');
  await Promise.all(all);
});

void t.test('shortening the grace period takes effect without running preStop again', async (t) => {
  const { clock, calls, stop, end } = runtime();
  let isCurrent = true;
  const before = stop('side', {}, 60_000, () => isCurrent);
  await eventually('the hook is called', () => calls.length === 1);
  isCurrent = false;
  const now = stop('side', {}, 3000);
  clock.advance(3000);
  await eventually('the sidecar is stopped', () => calls.length === 2);
  t.strictSame(calls, ['hook side', 'side 2 s']);
  end('side');
  end('hook side');
  await Promise.all([before, now]);
  t.equal(calls.length, 2);
});

void t.test('the preStop hook is skipped when all containers of a pod are restarted', async (t) => {
  const { calls, stop, end } = runtime();
  const stopped = stop('side', { withoutHook: true }, 0);
  await eventually('the sidecar is stopped', () => calls.length === 1);
  t.strictSame(calls, ['side 2 s']);
  end('side');
  await stopped;
});

void t.test('a stopping kubelet does not wait for hooks', async (t) => {
  const { clock, calls, closing, stop } = runtime();
  const all = [stop('side'), stop('first', { after: ['side'] })];
  await eventually('the hook is called', () => calls.length === 1);
  closing.abort();
  await Promise.all(all);
  t.strictSame([calls, clock.pendingTimers], [['hook side'], 0]);
});
