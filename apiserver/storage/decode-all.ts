import type { Clock } from '../../base/clock.ts';
import { Slices } from '../../base/time/slices.ts';
import { CachedObject, textOf } from './cached-object.ts';
import type { KeyValue } from './etcd-client.ts';
import { largeBytes } from './large-bytes.ts';
import type { ObjectCodec } from './object-codec.ts';

/** Decodes stored objects. Converts the small ones in one batch, and the large ones singly on a worker thread. */
export async function decodeAll(kvs: readonly KeyValue[], codec: ObjectCodec): Promise<CachedObject[]> {
  const shown = new Map<KeyValue, CachedObject>();
  const stored: [KeyValue, CachedObject][] = [];
  const slices = new Slices();
  for (const kv of kvs) {
    const isForThread = kv.value.length >= largeBytes && kv.unreadable === undefined;
    const large = isForThread ? await codec.fromLarge?.(textOf(kv)) : undefined;
    if (large === undefined) stored.push([kv, CachedObject.decode(kv)]);
    else shown.set(kv, CachedObject.of(kv, large));
    if (slices.isOver) await slices.next();
  }
  const converted = stored.length === 0 ? [] : await codec.fromStored(stored.map(([, { object }]) => object));
  for (const [i, [kv, one]] of stored.entries()) {
    const object = converted[i];
    if (object === undefined) throw new Error(`${one.key}: the conversion returned no object`);
    shown.set(kv, new CachedObject(one.key, object, one.modRevision, one.lease, one.storedBytes, one.form));
  }
  return kvs.map((kv) => shown.get(kv) as CachedObject);
}

/** Decodes objects in time slices. Without a codec, an invalid one becomes undefined, and the caller reports it. */
export async function decodeEach(
  kvs: readonly KeyValue[],
  codec: ObjectCodec | undefined,
  clock: Clock,
): Promise<(CachedObject | undefined)[]> {
  if (codec !== undefined) return decodeAll(kvs, codec);
  const slices = new Slices(clock);
  const objects: (CachedObject | undefined)[] = [];
  for (const kv of kvs) {
    try {
      objects.push(CachedObject.decode(kv));
    } catch {
      objects.push(undefined);
    }
    if (slices.isOver) await slices.next();
  }
  return objects;
}
