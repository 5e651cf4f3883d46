import t from 'tap';
import type { Pod } from '../../../api/types/core-v1.ts';
import { systemClock } from '../../../base/clock.ts';
import { silentLog } from '../../../base/log.ts';
import { defaultSettings } from '../configuration/fields.ts';
import { EvictionManager } from './eviction-manager.ts';

void t.test('EvictionManager evicts a pod from a full disk even if removing unused data fails', async (t) => {
  const pod: Pod = { metadata: { name: 'web', uid: 'u1' } };
  const node = { nodeName: 'n', startTime: '', fs: { time: '', availableBytes: 0, capacityBytes: 100 } };
  const evicted: Pod[] = [];
  await new EvictionManager({
    clock: systemClock,
    log: silentLog,
    settings: defaultSettings,
    usage: async () => ({ node, pods: [] }),
    pods: () => [pod],
    evict: (each) => void evicted.push(each),
    warn: () => {},
    freeDisk: () => Promise.reject(new Error('no space left on device')),
    hasEnded: () => false,
    changed: () => {},
  }).look();
  t.strictSame(evicted, [pod]);
});

const Mi = 2 ** 20;
const podOf = (name: string, memory = '100Mi', status = {}): Pod => ({
  metadata: { name, uid: name },
  spec: { terminationGracePeriodSeconds: 60, containers: [{ name: 'c', resources: { requests: { memory } } }] },
  status,
});

/** Polls once for each amount of free memory, 10 s apart. No pod ever ends. Returns the victims with their times. */
async function victimsOf(pods: Pod[], usedMi: Record<string, number>, freeMi: number[], more = {}): Promise<string[]> {
  let poll = 0;
  const victims: string[] = [];
  const stats = pods.map(({ metadata }) => {
    const used = usedMi[metadata!.uid!];
    return { podRef: metadata, containers: [], memory: used && { workingSetBytes: used * Mi } };
  });
  const memory = () => ({ availableBytes: freeMi[poll]! * Mi, workingSetBytes: 4000 * Mi });
  const manager = new EvictionManager({
    clock: { ...systemClock, monotonicMs: () => poll * 10_000 },
    log: silentLog,
    settings: { ...defaultSettings, ...more },
    usage: async () => ({ node: { memory: memory() }, pods: stats }) as never,
    pods: () => pods,
    evict: ({ metadata }) => void victims.push(`${metadata?.name} at ${poll * 10} s`),
    warn: () => {},
    freeDisk: async () => {},
    hasEnded: () => false,
    changed: () => {},
  });
  for (; poll < freeMi.length; poll++) await manager.look();
  return victims;
}

void t.test('a soft threshold evicts no more pods than it must', async (t) => {
  const soft = {
    evictionSoft: { 'memory.available': '500Mi' },
    evictionSoftGracePeriod: { 'memory.available': '10s' },
    evictionMinimumReclaim: { 'memory.available': '500Mi' },
    evictionMaxPodGracePeriod: 600,
  };
  const victimsAt = (freeMi: number[]) => victimsOf([podOf('a'), podOf('b')], { a: 3000, b: 50 }, freeMi, soft);
  t.strictSame(await victimsAt([490, 900, 900]), [], 'a short dip');
  const slow = await victimsAt([490, 490, ...Array.from({ length: 9 }, () => 900)]);
  t.strictSame(slow, ['a at 10 s', 'b at 100 s'], 'the first victim gets its grace period');
});

void t.test('the pod that exceeds its allocated memory the most is evicted first', async (t) => {
  const status = { containerStatuses: [{ name: 'c', resources: { requests: { memory: '100Mi' } } }] };
  const pods = [podOf('not-running'), podOf('small'), podOf('resizing', '8Gi', status)];
  t.strictSame(await victimsOf(pods, { small: 110, resizing: 3000 }, [50]), ['resizing at 0 s']);
});
