import { shiftWallClock } from '../../../base/time/wall-clock-shift.ts';
import { textOrEmpty } from '../../../base/system/text-or-empty.ts';

/** For tests: the path of a file with the milliseconds by which to shift this process' wall clock. */
const shiftFile = process.env['KUORUM_CLOCK_SHIFT_FILE'] ?? '';

/** Shifts the calling thread's clock by the offset now in `shiftFile`. Other threads are not affected. */
export function applyClockShift(): void {
  if (shiftFile !== '') shiftWallClock(Number(textOrEmpty(shiftFile)) || 0);
}

/**
 * Calls `action` at each SIGUSR2, which signals that the file has changed. The returned function removes the listener.
 * Call `onClockFault` in the main thread, because worker threads do not receive signals.
 */
export function onClockFault(action: () => void): () => void {
  if (shiftFile === '') return () => {};
  process.on('SIGUSR2', action);
  return () => process.off('SIGUSR2', action);
}

/** Applies the clock shift from the file now, and again at each SIGUSR2. */
export function installClockFault(): void {
  onClockFault(applyClockShift);
  applyClockShift();
}
