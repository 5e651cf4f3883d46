import { CorruptFileError } from '../disk/disk-error.ts';
import {
  decodeSegmentHeader,
  readRecord,
  recordHeaderBytes,
  recordMagicBytes,
  findFlippedByte,
  segmentHeaderBytes,
} from './record.ts';
import type { ReadRecord, RecordFault } from './record.ts';

const sectorBytes = 512;

/**
 * Passes every record of a segment to `take`, and returns the offset at which the valid records end. Zeros after that
 * offset are unused space. Throws for a bad record, unless it is a torn write in the last segment; see
 * `refuseUnlessTorn`.
 */
export function scanSegment(
  file: string,
  bytes: Buffer,
  salt: number,
  isLast: boolean,
  take: (record: ReadRecord) => string | undefined,
): { end: number; fault: RecordFault | undefined } {
  let at = segmentHeaderBytes;
  while (at < bytes.length) {
    const record = readRecord(bytes, at, salt);
    if (typeof record === 'string') {
      if (!isLast) throw new CorruptFileError(file, at, `${faultText[record]}, and later segments follow`);
      if (isZero(bytes.subarray(at))) break;
      refuseUnlessTorn(file, bytes, at, salt, record);
      return { end: at, fault: record };
    }
    const malformed = take(record);
    if (malformed !== undefined) throw new CorruptFileError(file, at, malformed);
    at = record.end;
  }
  return { end: at, fault: undefined };
}

/** Returns the offset at which the records of a valid last segment end. Tests use it to damage records. */
export const recordsEnd = (file: string, bytes: Buffer): number =>
  scanSegment(file, bytes, decodeSegmentHeader(bytes)?.salt ?? 0, true, () => undefined).end;

const isZero = (bytes: Buffer): boolean => bytes.equals(Buffer.alloc(bytes.length));

export const faultText: Readonly<Record<RecordFault, string>> = {
  short: 'a record is cut off',
  'bad header': 'a record header is damaged',
  'bad checksum': 'a record does not match its checksum',
};

/**
 * Throws unless the bad record at `at` is torn, that is, a crash interrupted its write. After such a crash, the file
 * ends inside the record, or one of its sectors was never written and reads as zeros. Later records of the same
 * unsynced write may follow it, because disks reorder writes. A record of a later write cannot follow a torn one,
 * because a write begins only after the previous one was synced. A sector of zeros may also be real data, so if a
 * single flipped bit explains the fault, the record counts as corrupt, not torn.
 */
function refuseUnlessTorn(file: string, bytes: Buffer, at: number, salt: number, fault: RecordFault): void {
  const next = nextRecord(bytes, at + 1, salt);
  if (next !== undefined && next.record.unsyncedFrom > at) {
    throw new CorruptFileError(file, at, `${faultText[fault]}, and valid records follow at byte ${next.at}`);
  }
  if (next === undefined && fault === 'short') return;
  const hasLength = fault !== 'bad header' && at + recordHeaderBytes <= bytes.length;
  const unwritten = zeroSectors(bytes, at, at + recordHeaderBytes + (hasLength ? bytes.readUInt32LE(at + 4) : 0));
  const rotten = unwritten.length > 0 ? findFlippedByte(bytes, at, salt) : undefined;
  const isRot = rotten !== undefined && !unwritten.some(([from, to]) => from <= rotten && rotten < to);
  if (unwritten.length > 0 && !isRot) return;
  const what = next === undefined ? 'though no write was interrupted' : `and valid records follow at byte ${next.at}`;
  throw new CorruptFileError(file, at, `${faultText[fault]}, ${what}`);
}

/**
 * Searches for valid records after a bad one, from offset `from`. Returns the first one that belongs to a later write,
 * or else the first one found.
 */
function nextRecord(bytes: Buffer, from: number, salt: number): { at: number; record: ReadRecord } | undefined {
  let first: { at: number; record: ReadRecord } | undefined;
  for (let at = bytes.indexOf(recordMagicBytes, from); at >= 0;) {
    const record = readRecord(bytes, at, salt);
    if (typeof record !== 'string') {
      first ??= { at, record };
      if (record.unsyncedFrom >= from) return { at, record };
      at = bytes.indexOf(recordMagicBytes, record.end);
    } else {
      at = bytes.indexOf(recordMagicBytes, at + 1);
    }
  }
  return first;
}

/** Returns the sectors that overlap [from, to) and contain only zeros. Bytes before `from` are ignored. */
function zeroSectors(bytes: Buffer, from: number, to: number): [number, number][] {
  const found: [number, number][] = [];
  for (let at = from; at < Math.min(to, bytes.length);) {
    const end = at - (at % sectorBytes) + sectorBytes;
    if (isZero(bytes.subarray(at, end))) found.push([at, end]);
    at = end;
  }
  return found;
}
