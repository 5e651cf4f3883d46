import t from 'tap';
import type { Pod } from '../../../api/types/core-v1.ts';
import { silentLog } from '../../../base/log.ts';
import { TestClock } from '../../../base/testing/test-clock.ts';
import { eventually } from '../../../testing/eventually.ts';
import { defaultSettings } from '../configuration/fields.ts';
import { Housekeeping } from './housekeeping.ts';

const pod = (name: string, phase: 'Running' | 'Failed', priority: number, deletionTimestamp?: string): Pod => ({
  metadata: { name, uid: name, deletionTimestamp },
  spec: { containers: [], priority },
  status: { phase },
});
const deleted = '2027-01-01T00:00:00Z';
const pods = [
  pod('failed', 'Failed', 0),
  pod('held', 'Running', 1, deleted),
  pod('terminating', 'Running', 2, deleted),
  pod('running', 'Running', 3),
];

/** Returns a node without free memory, and the names of the pods that it has stopped. */
function fullNode(more: object) {
  const stopped: string[] = [];
  const stop = ({ metadata }: Pod): void => void stopped.push(metadata?.name ?? '');
  const clock = new TestClock();
  const node = new Housekeeping({
    clock,
    log: silentLog,
    settings: { ...defaultSettings, containerLogMonitorInterval: 3_600_000, ...more },
    history: { start: () => {}, stop: () => {} },
    usage: async () => ({ node: { memory: { availableBytes: 0, workingSetBytes: 100 } }, pods: [] }),
    pods: () => pods,
    evict: stop,
    end: stop,
    hasEnded: ({ metadata }: Pod) => ['failed', 'held', ...stopped].includes(metadata?.name ?? ''),
    isUnmounted: () => true,
    warn: () => {},
    changed: () => {},
  } as never);
  return { node, clock, stopped };
}

void t.test('a terminating pod that still runs can be evicted', async (t) => {
  const { node, clock, stopped } = fullNode({});
  node.start();
  t.teardown(() => node.stop());
  clock.advance(10_000);
  await eventually('a pod is evicted', () => stopped.length > 0);
  t.strictSame(stopped, ['terminating']);
});

void t.test('a graceful node shutdown also stops terminating pods that still run', async (t) => {
  const { node, stopped } = fullNode({ shutdownGracePeriod: 30_000 });
  await node.shutDown();
  t.strictSame(stopped, ['terminating', 'running']);
});
