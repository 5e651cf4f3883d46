import { memoized } from '../../base/memoized.ts';
import type { KubeObject } from '../../api/meta/kube-object.ts';
import { goJson } from '../../api/meta/go-text.ts';
import { markedJsonBytes, withMark } from './write-mark.ts';

/** A stored object, ready to be sent as JSON. */
export interface StoredJson {
  readonly type: Pick<KubeObject, 'kind' | 'apiVersion'>;
  /** the object's JSON, without kind and apiVersion but with the resourceVersion */
  readonly bareJson: string;
}

const metadataStart = '"metadata":{';
/** Marks the end of managedFields. It cannot match inside a JSON string, where each quote is escaped. */
const managedEnd = '}],"name":"';
const managedStart = /^\{"metadata":\{(?:"resourceVersion":"\d+",)?(?="managedFields":\[\{)/;
const startPattern = /^\{"kind":"([\w.-]+)","apiVersion":"([\w./-]+)","metadata":\{$/;
/** kind and apiVersion must be within this many bytes of the start: a kind has at most 63 characters, a group 253 */
const startBytesMax = 400;
const startsMax = 10_000;
const quote = 0x22;
/**
 * Joining the parts in this buffer yields one flat string. With concatenation, V8 would have to flatten the string
 * later, for each reader.
 */
const joined = Buffer.allocUnsafeSlow(16 * 1024);

/** caches kind and apiVersion by the JSON prefix that contains them, so that all objects of a kind share one `type` */
const typeOfStart = memoized(startsMax, (start: string): StoredJson['type'] | undefined => {
  const [, kind, apiVersion] = startPattern.exec(start) ?? [];
  return kind === undefined ? undefined : { kind, apiVersion };
});

/**
 * Encodes an object for the store: its JSON without the resourceVersion, followed by the mark of this write (see
 * write-mark.ts). The first fields have a fixed order, so that the JSON for clients can be made without parsing: by
 * inserting the resourceVersion and, if a client asks for that, cutting out managedFields.
 *
 *     {"kind":"Pod","apiVersion":"v1","metadata":{"managedFields":[…],"name":"a",…},…}␊␉␠␠␉…
 */
export function encodeForStore({ kind, apiVersion, metadata, ...others }: KubeObject): Uint8Array {
  const { resourceVersion: _, managedFields, name, ...more } = metadata ?? {};
  const ordered = metadata && { managedFields, name, ...more };
  return withMark(goJson({ kind, apiVersion, metadata: ordered, ...others }));
}

/** Returns an object's JSON without kind and apiVersion, with the fields in the same order as in the store. */
export function bareJsonOf(object: KubeObject): string {
  const { kind: _, apiVersion: __, metadata, ...others } = object;
  const { resourceVersion, managedFields, name, ...more } = metadata ?? {};
  return goJson({ metadata: metadata && { resourceVersion, managedFields, name, ...more }, ...others });
}

/** Removes managedFields, which make up 40 % of a pod's JSON. */
export function withoutManagedFields(bareJson: string): string {
  const from = managedStart.exec(bareJson)?.[0].length ?? 0;
  const to = from === 0 ? -1 : bareJson.indexOf(managedEnd, from);
  return to === -1 ? bareJson : bareJson.slice(0, from) + bareJson.slice(to + '}],'.length);
}

const stringOrBrace = /"[^"\\]*(?:\\.[^"\\]*)*"|[{}]/g;

/** Returns the metadata. If it is the first field, as it usually is, the rest is not parsed. */
export function parseMetadata(bareJson: string): KubeObject['metadata'] {
  if (!bareJson.startsWith(metadataStart, 1)) return (JSON.parse(bareJson) as KubeObject).metadata;
  stringOrBrace.lastIndex = metadataStart.length + 1;
  for (let depth = 1; depth > 0 && stringOrBrace.test(bareJson);) {
    const found = bareJson[stringOrBrace.lastIndex - 1];
    if (found !== '"') depth += found === '{' ? 1 : -1;
  }
  return JSON.parse(bareJson.slice(metadataStart.length, stringOrBrace.lastIndex)) as KubeObject['metadata'];
}

const startOf = (revision: number): string => `{"metadata":{"resourceVersion":"${revision}",`;

/**
 * Converts a stored value to the JSON for clients. Returns undefined if the value does not have the layout of
 * `encodeForStore`, for example because kube-apiserver or an older Kuorum release wrote it.
 */
export function readStored(value: Uint8Array, revision: number): StoredJson | undefined {
  const bytes = Buffer.from(value.buffer, value.byteOffset, value.byteLength);
  const restAt = bytes.subarray(0, startBytesMax).indexOf(metadataStart, 0, 'latin1') + metadataStart.length;
  // give up if metadata is empty, because inserting the resourceVersion would leave a trailing comma
  if (restAt < metadataStart.length || bytes[restAt] !== quote) return undefined;
  const type = typeOfStart(bytes.toString('latin1', 0, restAt));
  const end = markedJsonBytes(bytes);
  if (type === undefined || end === undefined) return undefined;
  const start = startOf(revision);
  const length = start.length + end - restAt;
  if (length > joined.length) return { type, bareJson: start + bytes.toString('utf8', restAt, end) };
  joined.write(start, 'latin1');
  bytes.copy(joined, start.length, restAt, end);
  return { type, bareJson: joined.toString('utf8', 0, length) };
}

/** Replaces the resourceVersion in JSON from `readStored`. Returns undefined for other JSON. */
export function withRevision(bareJson: string, from: number, to: number): string | undefined {
  const start = startOf(from);
  return bareJson.startsWith(start) ? startOf(to) + bareJson.slice(start.length) : undefined;
}
