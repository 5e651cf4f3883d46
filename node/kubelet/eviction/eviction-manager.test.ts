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
