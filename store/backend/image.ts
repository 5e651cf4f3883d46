/**
 * A snapshot of the store as a stream of bytes, for a member that is too far behind:
 *
 *     "KUORUM-STORE\x00\x01"                              magic and format version
 *     per entry: length of key, length of value (4 bytes each, big endian), key, value
 *     0xffffffff, number of entries                       the end
 *
 * Entries can span chunks. The transport adds checksums.
 */
import { BackendError, type BackendEntry } from './backend.ts';

const magic = Buffer.from('KUORUM-STORE\x00\x01', 'latin1');
const endMark = 0xffffffff;
export const imageChunkBytesMax = 1024 * 1024;

function frame(first: number, second: number): Buffer {
  const header = Buffer.alloc(8);
  header.writeUInt32BE(first, 0);
  header.writeUInt32BE(second, 4);
  return header;
}

function joined(batch: readonly BackendEntry[]): Buffer {
  const bytes = Buffer.allocUnsafe(batch.reduce((sum, { key, value }) => sum + 8 + key.length + value.length, 0));
  let at = 0;
  for (const { key, value } of batch) {
    bytes.writeUInt32BE(key.length, at);
    bytes.writeUInt32BE(value.length, at + 4);
    bytes.set(key, at + 8);
    bytes.set(value, at + 8 + key.length);
    at += 8 + key.length + value.length;
  }
  return bytes;
}

export async function* encodeImage(entries: AsyncIterable<readonly BackendEntry[]>): AsyncIterable<Uint8Array> {
  yield magic;
  let count = 0;
  for await (const batch of entries) {
    count += batch.length;
    const bytes = joined(batch);
    for (let at = 0; at < bytes.length; at += imageChunkBytesMax) yield bytes.subarray(at, at + imageChunkBytesMax);
  }
  yield frame(endMark, count >>> 0);
}

const damaged = (what: string): BackendError =>
  new BackendError('corrupt', `the received snapshot is damaged: ${what}`);

/** Throws BackendError if the image is incomplete or has another format. */
export async function* decodeImage(chunks: AsyncIterable<Uint8Array>): AsyncIterable<readonly BackendEntry[]> {
  let rest: Buffer = Buffer.alloc(0);
  let begun = false;
  let ended = false;
  let count = 0;
  for await (const chunk of chunks) {
    if (ended) throw damaged('data follows its end marker');
    rest = Buffer.concat([rest, chunk]);
    let at = 0;
    if (!begun) {
      if (rest.length < magic.length) continue;
      if (!rest.subarray(0, magic.length).equals(magic)) throw damaged('its format is unknown, or too new');
      begun = true;
      at = magic.length;
    }
    const batch: BackendEntry[] = [];
    while (rest.length - at >= 8) {
      const keyLength = rest.readUInt32BE(at);
      const valueLength = rest.readUInt32BE(at + 4);
      if (keyLength === endMark) {
        if (valueLength !== count >>> 0) throw damaged(`it has ${count} entries and should have ${valueLength}`);
        ended = true;
        at += 8;
        break;
      }
      const start = at + 8;
      if (rest.length - start < keyLength + valueLength) break;
      const key = rest.subarray(start, start + keyLength);
      batch.push({ key, value: rest.subarray(start + keyLength, start + keyLength + valueLength) });
      at = start + keyLength + valueLength;
      count++;
    }
    if (batch.length > 0) yield batch;
    rest = rest.subarray(at);
    if (ended && rest.length > 0) throw damaged('data follows its end marker');
  }
  if (!ended) throw damaged('it ends early');
}
