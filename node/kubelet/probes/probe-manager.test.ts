import { setImmediate } from 'node:timers/promises';
import t from 'tap';
import type { Container, Pod } from '../../../api/types/core-v1.ts';
import { systemClock } from '../../../base/clock.ts';
import { ProbeManager } from './probe-manager.ts';

/**
 * Probes a container for 35 simulated seconds. Probes fail before `upMs`, and succeed from then on. Returns each probe
 * with its time in seconds, and each change of the results.
 */
async function play(probesOf: Partial<Container>, upMs: number, pod: Pod = {}): Promise<string[]> {
  let nowMs = 0;
  const timers = new Set<{ atMs: number; action: () => void }>();
  const after = (delayMs: number, action: () => void) => {
    const timer = { atMs: nowMs + delayMs, action };
    timers.add(timer);
    return () => void timers.delete(timer);
  };
  const seen: string[] = [];
  const probes = new ProbeManager({
    clock: { ...systemClock, nowMs: () => nowMs, monotonicMs: () => nowMs, after },
    run: (_probe, _target, kind) => {
      seen.push(`${kind} ${nowMs / 1000}`);
      return Promise.resolve({ success: nowMs >= upMs, output: '' });
    },
    changed: () =>
      seen.push(
        Object.entries(probes.results('id'))
          .flatMap(([name, ok]) => (ok ? name : []))
          .join() || 'dead',
      ),
    failed: () => {},
  });
  probes.watch({ pod, container: { name: 'c', ...probesOf }, containerId: 'id', podIp: '' }, 0);
  for (; nowMs <= 35_000; nowMs += 500) {
    for (const timer of timers) {
      if (timer.atMs > nowMs || !timers.delete(timer)) continue;
      timer.action();
      await setImmediate();
    }
  }
  return seen;
}

void t.test('ProbeManager gives a new container as much time to start as Kubernetes does', async (t) => {
  const slow = { periodSeconds: 30 };
  t.strictSame(await play({ readinessProbe: slow }, 500), [
    'readiness 0',
    'readiness 1',
    'started,ready,live',
    'readiness 31',
  ]);
  t.strictSame(await play({ livenessProbe: { ...slow, failureThreshold: 1 } }, 5000), ['liveness 30']);
  t.strictSame(
    await play({ startupProbe: { periodSeconds: 15, failureThreshold: 2 } }, Infinity),
    ['startup 0', 'startup 1', 'startup 16', 'startup 31', 'dead'],
    'a startup probe allows failureThreshold × periodSeconds for the start',
  );
  t.strictSame(
    await play({ startupProbe: {}, livenessProbe: { ...slow, initialDelaySeconds: 20 } }, 0),
    ['startup 0', 'started,ready,live', 'liveness 20'],
    'initialDelaySeconds also applies after a startup probe',
  );
  t.strictSame(
    await play({ livenessProbe: {} }, 0, { metadata: { deletionTimestamp: 'now' } }),
    [],
    'a deleted pod gets no liveness probes',
  );
});

void t.test('a ready container stays ready when the kubelet restarts', async (t) => {
  const status = {
    name: 'c',
    containerID: 'x://id',
    ready: true,
    started: true,
    image: '',
    imageID: '',
    restartCount: 0,
  };
  const pod = { status: { containerStatuses: [status] } };
  t.strictSame(await play({ startupProbe: {}, readinessProbe: { periodSeconds: 60 } }, Infinity, pod), ['readiness 0']);
});

void t.test('a failed startup or liveness probe is final, even if the container recovers while it stops', async (t) => {
  const probe = { initialDelaySeconds: 5, failureThreshold: 1 };
  t.strictSame(await play({ startupProbe: probe }, 10_000), ['startup 5', 'dead']);
  t.strictSame(await play({ livenessProbe: probe }, 10_000), ['liveness 5', 'started,ready']);
});
