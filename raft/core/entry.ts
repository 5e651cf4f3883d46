import type { Entry } from './types.ts';

/**
 * The size of an entry without its payload, on the wire and in memory. Counting it makes size limits
 * apply to empty entries too.
 */
const entryOverheadBytes = 24;

export const entryBytes = (entry: Entry): number => entry.data.length + entryOverheadBytes;

export const emptyData = new Uint8Array(0);

/** Sums only the payloads, so that a new leader's empty entry never exceeds the size limit for uncommitted entries. */
export function payloadBytes(entries: readonly Entry[]): number {
  let sum = 0;
  for (const entry of entries) sum += entry.data.length;
  return sum;
}

export function totalBytes(entries: readonly Entry[]): number {
  let sum = 0;
  for (const entry of entries) sum += entryBytes(entry);
  return sum;
}

/** Returns the leading entries that fit in `maxBytes`. The first entry is included even if it is too large. */
export function limitBytes(entries: readonly Entry[], maxBytes: number): readonly Entry[] {
  let sum = 0;
  for (let i = 0; i < entries.length; i++) {
    sum += entryBytes(entries[i]!);
    if (i > 0 && sum > maxBytes) return entries.slice(0, i);
  }
  return entries;
}
