import { maskedCrcFits } from './masked-crc.ts';

/**
 * A LevelDB log consists of 32 KiB blocks. A record that would cross a block boundary is split into fragments.
 *
 *     record   | crc u32 | length u16 | type u8 (1 whole, 2 first, 3 middle, 4 last) | payload |
 *
 * The crc is masked, and covers type and payload. https://github.com/google/leveldb/blob/main/doc/log_format.md
 */
const blockBytes = 32 * 1024;
const headerBytes = 7;
const wholeType = 1;
const lastType = 4;

export interface LogScan {
  /** the payloads of the complete records before the first damage; a fragmented record has one per fragment */
  readonly payloads: readonly Buffer[];
  /** the first damaged record */
  readonly fault: { readonly offset: number; readonly what: string } | undefined;
  /** true if the scan finds no valid record after the damage, as after a crash. LevelDB ignores such a torn tail */
  readonly atEnd: boolean;
}

/** Returns the end of the record at `at`, or a message that describes its damage. */
function recordEnd(bytes: Buffer, at: number, blockEnd: number): number | string {
  if (at + headerBytes > bytes.length) return 'a record is cut off';
  const length = bytes.readUInt16LE(at + 4);
  const type = bytes[at + 6]!;
  const end = at + headerBytes + length;
  if (type === 0 && length === 0 && bytes.readUInt32LE(at) === 0) return 'there are zeros where a record should be';
  if (type > lastType || end > blockEnd) return 'a record header is damaged';
  if (end > bytes.length) return 'a record is cut off';
  return maskedCrcFits(bytes.subarray(at + 6, end), bytes.readUInt32LE(at))
    ? end
    : 'a record does not match its checksum';
}

export function scanLevelLog(bytes: Buffer): LogScan {
  let fault: LogScan['fault'];
  let validDataFollows = false;
  const payloads: Buffer[] = [];
  let completeCount = 0;
  for (let at = 0; at < bytes.length;) {
    const blockEnd = at - (at % blockBytes) + blockBytes;
    const end = blockEnd - at < headerBytes ? blockEnd : recordEnd(bytes, at, blockEnd);
    if (typeof end === 'string') {
      fault ??= { offset: at, what: end };
      const length = at + headerBytes <= bytes.length ? bytes.readUInt16LE(at + 4) : 0;
      // if the length itself is damaged, we cannot find further records in the block
      const next = at + headerBytes + length;
      const nextIsValid =
        next < Math.min(blockEnd, bytes.length) && typeof recordEnd(bytes, next, blockEnd) === 'number';
      at = nextIsValid ? next : blockEnd;
    } else {
      validDataFollows ||= fault !== undefined && end - at > headerBytes;
      if (fault === undefined && end - at >= headerBytes) {
        payloads.push(bytes.subarray(at + headerBytes, end));
        if (bytes[at + 6] === wholeType || bytes[at + 6] === lastType) completeCount = payloads.length;
      }
      at = end;
    }
  }
  return { payloads: payloads.slice(0, completeCount), fault, atEnd: !validDataFollows };
}
