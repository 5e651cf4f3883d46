import type { Clock } from '../../base/clock.ts';
import { Slices } from '../../base/time/slices.ts';
import { CachedObject, textOf } from './cached-object.ts';
import { UnreadableError, type KeyValue } from './etcd-client.ts';
import { largeBytes } from './large-bytes.ts';
import type { ObjectCodec } from './object-codec.ts';

/** A larger batch would block the event loop for too long. A smaller one means more conversion webhook calls. */
const batchBytes = 1024 * 1024;

const isForThread = (kv: KeyValue, codec: ObjectCodec): codec is Required<ObjectCodec> =>
  codec.fromLarge !== undefined && kv.value.length >= largeBytes && kv.unreadable === undefined;

/** Groups values for their conversion. One that the worker thread converts is a batch of its own. */
function batchesOf(kvs: readonly KeyValue[], codec: ObjectCodec): KeyValue[][] {
  const batches: KeyValue[][] = [];
  let room = 0;
  for (const kv of kvs) {
    const bytes = isForThread(kv, codec) ? batchBytes : kv.value.length;
    if (bytes >= room) {
      batches.push([]);
      room = batchBytes;
    }
    batches.at(-1)!.push(kv);
    room -= bytes;
  }
  return batches;
}

async function convert(batch: readonly KeyValue[], codec: ObjectCodec): Promise<CachedObject[]> {
  const first = batch[0]!;
  const objects = isForThread(first, codec)
    ? [await codec.fromLarge(textOf(first))]
    : await codec.fromStored(batch.map((kv) => CachedObject.decode(kv).object));
  return batch.map((kv, i) => {
    const object = objects[i];
    if (object === undefined) throw new Error(`${kv.key}: the conversion returned no object`);
    return CachedObject.of(kv, object);
  });
}

/** Decodes a stored object, and converts it if there is a codec. */
export async function decodeOne(kv: KeyValue, codec: ObjectCodec | undefined): Promise<CachedObject> {
  return codec === undefined ? CachedObject.decode(kv) : (await convert([kv], codec))[0]!;
}

/** Converts stored objects in time slices. The results hold only their JSON, like objects that need no conversion. */
export async function decodeAll(kvs: readonly KeyValue[], codec: ObjectCodec): Promise<CachedObject[]> {
  const objects: CachedObject[] = [];
  const slices = new Slices();
  for (const batch of batchesOf(kvs, codec)) {
    if (slices.isOver) await slices.next();
    for (const converted of await convert(batch, codec)) objects.push(converted.jsonOnly());
  }
  return objects;
}

export type DecodedObjects = ReadonlyMap<KeyValue, CachedObject>;

/** Decodes and converts objects in time slices. It omits unreadable ones, which the caller reports. */
export async function decodeReadable(
  kvs: readonly KeyValue[],
  codec: ObjectCodec | undefined,
  clock: Clock,
): Promise<DecodedObjects> {
  const slices = new Slices(clock);
  const objects = new Map<KeyValue, CachedObject>();
  for (const kv of kvs) {
    try {
      objects.set(kv, CachedObject.decode(kv));
    } catch (error) {
      if (!(error instanceof UnreadableError)) throw error;
    }
    if (slices.isOver) await slices.next();
  }
  if (codec === undefined) return objects;
  const readable = [...objects.keys()];
  const converted = await decodeAll(readable, codec);
  return new Map(readable.map((kv, i) => [kv, converted[i]!]));
}
