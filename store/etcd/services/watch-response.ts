import type { MessageCodec } from '../../../wire/grpc/server.ts';
import type { ResponseHeader, WatchResponse } from '../../../wire/proto/etcd-types.ts';
import type { Loose } from '../../../wire/proto/load.ts';
import type { StoreEvent } from '../../mvcc/types.ts';
import { etcd } from '../state-machine/command.ts';
import { EncodedMessage, orEncoded } from './encoded-message.ts';

const codec = etcd.codec<WatchResponse>('etcdserverpb.WatchResponse');
/** watch ids below this are encoded once and cached */
const idsMax = 10_000;

export type WatchAnswer = Loose<WatchResponse> | EncodedMessage;

export const watchAnswerCodec: MessageCodec<WatchAnswer> = orEncoded<Loose<WatchResponse>>(codec);

export interface Delivery {
  readonly header: ResponseHeader;
  readonly watchId: number;
  /** the results of `encodeEvents` */
  readonly events: readonly Uint8Array[];
  /** more events of the same revision follow */
  readonly fragment: boolean;
}

interface EncodedEvents {
  readonly events: readonly StoreEvent[];
  readonly parts: readonly Uint8Array[];
}

const fragmentField = Uint8Array.of(0x38, 1);

/**
 * Builds responses from parts that are encoded only once for all watchers:
 *
 *     header │ watch id │ fragment │ events       fields 1, 2, 7, 11
 */
export class WatchResponseEncoder {
  /** both maps hold encoded lists of events, by their first event */
  readonly #plain = new WeakMap<StoreEvent, EncodedEvents>();
  readonly #withPrevious = new WeakMap<StoreEvent, EncodedEvents>();
  /** the encoded watch ids, indexed by id. An array suffices, because each stream numbers its watches from 0 */
  readonly #ids: Uint8Array[] = [];
  #header: { readonly revision: number; readonly raftTerm: number; readonly bytes: Uint8Array } | undefined;

  encode({ header, watchId, events, fragment }: Delivery): EncodedMessage {
    const parts = [this.#headerBytes(header), this.#idBytes(watchId)];
    if (fragment) parts.push(fragmentField);
    for (const part of events) parts.push(part);
    return new EncodedMessage(parts);
  }

  /** Reuses the last encoded header if revision and term are unchanged. The header's other fields never change. */
  #headerBytes(header: ResponseHeader): Uint8Array {
    const { revision, raftTerm } = header;
    const known = this.#header;
    if (known?.revision === revision && known.raftTerm === raftTerm) return known.bytes;
    const bytes = codec.encode({ header });
    this.#header = { revision, raftTerm, bytes };
    return bytes;
  }

  #idBytes(watchId: number): Uint8Array {
    if (watchId < 0 || watchId >= idsMax) return codec.encode({ watchId });
    // also encode all lower ids, so that the array has no holes
    while (this.#ids.length <= watchId) this.#ids.push(Uint8Array.from(codec.encode({ watchId: this.#ids.length })));
    return this.#ids[watchId]!;
  }

  /** requires at least one event */
  encodeEvents(events: readonly StoreEvent[], prevKv: boolean): readonly Uint8Array[] {
    const cache = prevKv ? this.#withPrevious : this.#plain;
    const known = cache.get(events[0]!);
    if (known?.events.length === events.length && known.events.every((event, i) => event === events[i])) {
      return known.parts;
    }
    const parts = codec.encodeParts({ events: prevKv ? events : events.map(({ type, kv }) => ({ type, kv })) });
    cache.set(events[0]!, { events, parts });
    return parts;
  }
}
