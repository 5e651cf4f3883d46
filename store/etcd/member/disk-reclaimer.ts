import type { MemberContext } from '../driver/member-context.ts';

const mebibyte = 1024 * 1024;
const checkEveryMs = 10_000;
const againAfterMs = 5 * 60_000;
/** the amount of obsolete data that is normal for LevelDB, and not worth a rewrite */
const spareBytes = 128 * mebibyte;
const spareFactor = 2;

/** True if the files contain so much overwritten data that rewriting them is worth the work. */
export const isWasteful = (diskBytes: number, inUseBytes: number): boolean =>
  diskBytes > spareFactor * inUseBytes + spareBytes;

/**
 * Reclaims disk space after compactions, in the background. LevelDB reclaims space by itself only in key ranges that
 * get new writes; this function handles the other ranges.
 */
export function startDiskReclaimer({ clock, stateMachine, log, diskBytes }: MemberContext): () => void {
  let lastMs = -Infinity;
  /** the unused bytes that the last rewrite could not free */
  let leftBytes = 0;
  let busy = false;
  const tidy = async (): Promise<void> => {
    busy = true;
    const before = diskBytes();
    try {
      await stateMachine.compactBackend();
      leftBytes = diskBytes() - stateMachine.state.mvcc.sizeBytes;
      log.info({ diskBytes: before, inUseBytes: stateMachine.state.mvcc.sizeBytes }, 'rewrote the files of the store');
    } catch (error) {
      log.warn({ err: error }, 'could not rewrite the files of the store');
    } finally {
      busy = false;
      lastMs = clock.monotonicMs();
    }
  };
  return clock.every(checkEveryMs, () => {
    const { sizeBytes, compactPending } = stateMachine.state.mvcc;
    if (busy || compactPending || stateMachine.stopped) return;
    const unusedBytes = diskBytes() - sizeBytes;
    // right after a rewrite, `diskBytes` is still too high, and so is `leftBytes`. Correct it as the size drops
    leftBytes = Math.min(leftBytes, unusedBytes);
    if (clock.monotonicMs() - lastMs < againAfterMs) return;
    if (unusedBytes > leftBytes + spareBytes && isWasteful(diskBytes(), sizeBytes)) void tidy();
  });
}
