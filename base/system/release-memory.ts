import { getHeapStatistics, setFlagsFromString } from 'node:v8';
import { runInNewContext } from 'node:vm';
import { inBackground, startTimer } from '../clock.ts';

const periodMs = 60_000;
/** The process counts as idle if it uses less CPU time than this in one `periodMs`. */
const idleCpuMsMax = 6_000;
/** Garbage is collected only if the memory has grown by more than this since the start or the last collection. */
const grownBytesMin = 32 * 1024 * 1024;
/** We do not force a collection of a heap above this size, because the GC pause would delay heartbeats. */
const heapBytesMax = 192 * 1024 * 1024;
/**
 * How many garbage collections run after the memory has grown, one per idle minute. Several are needed, because caches
 * and the store's history become garbage only after some minutes.
 */
const collectionsAfterWork = 8;
/** An idle leader sends its heartbeat in the same turn as our timer fires. The GC pause must come after that. */
const afterHeartbeatMs = 10;

let collect: (() => void) | undefined;

/** Runs a full garbage collection, which blocks this thread. */
export function collectGarbage(): void {
  if (collect === undefined) {
    setFlagsFromString('--expose-gc');
    collect = runInNewContext('gc') as () => void;
    setFlagsFromString('--no-expose-gc');
  }
  collect();
}

/**
 * V8 collects old objects only when new allocations need space, so an idle process would stay as large as it was when
 * busy. This function collects garbage in the first idle minutes after the process has grown.
 */
export function releaseMemoryWhenIdle(): void {
  // not `process.memoryUsage`, which reads /proc and therefore throws if no file descriptor is free
  const heldBytes = (heap = getHeapStatistics()): number => heap.total_heap_size + heap.external_memory;
  let leastBytes = heldBytes();
  let collectionsLeft = 0;
  let before = process.cpuUsage();
  const maybeCollect = (): void => {
    const { user, system } = process.cpuUsage(before);
    const isIdle = (user + system) / 1000 < idleCpuMsMax;
    const heap = getHeapStatistics();
    if (heldBytes(heap) > leastBytes + grownBytesMin) collectionsLeft = collectionsAfterWork;
    if (collectionsLeft > 0 && isIdle && heap.used_heap_size < heapBytesMax) {
      collectionsLeft--;
      collectGarbage();
      leastBytes = heldBytes();
    }
    before = process.cpuUsage();
  };
  inBackground(periodMs, () => startTimer(afterHeartbeatMs, maybeCollect, false));
}
