import type { KeyValue as WireKeyValue } from '../../wire/proto/etcd-types.ts';
import { systemClock } from '../../base/clock.ts';
import type { Log } from '../../base/log.ts';
import { backoffMs } from '../../base/time/backoff-ms.ts';
import { etcdWire, type EtcdChannel } from './etcd-channel.ts';
import { EtcdError, prefixEnd, type StoreEvent, type StoreWatch, type WatchObserver } from './etcd-client.ts';
import type { EtcdEndpoints } from './etcd-endpoints.ts';
import type { EtcdStream } from './etcd-transport.ts';
import { progressIsOrderedIn } from './etcd-version.ts';
import { keyBytes, keyValueOf } from './etcd-messages.ts';

interface WatchResponse {
  header: { revision: number } | undefined;
  watchId: number;
  created: boolean;
  canceled: boolean;
  compactRevision: number;
  cancelReason: string;
  events: { type: number; kv: WireKeyValue | undefined }[];
}
const request = etcdWire.codec('etcdserverpb.WatchRequest');
const response = etcdWire.codec<WatchResponse>('etcdserverpb.WatchResponse');
const watchMethod = '/etcdserverpb.Watch/Watch';
const deleteType = 1;
const reopenDelayMs = 50;
const reopenDelayMaxMs = 1_000;
/** if a member does not confirm the new watch within this time, we try another member */
const createTimeoutMs = 2_500;

/**
 * Watches one prefix on its own gRPC stream, and resumes after the last delivered revision whenever the stream breaks.
 * Watches cannot share a stream, because a progress response is for the whole stream. On a shared stream, that response
 * could name a revision whose events a new watch has not received yet.
 */
export class EtcdWatch implements StoreWatch {
  readonly #endpoints: EtcdEndpoints;
  readonly #prefix: string;
  readonly #observer: WatchObserver;
  readonly #log: Log;
  readonly #onLost: () => void;
  #nextRevision: number;
  #stream: EtcdStream | undefined;
  #channel: EtcdChannel | undefined;
  #created = false;
  #ended = false;
  #failures = 0;
  #cancelTimer: (() => void) | undefined;

  constructor(
    endpoints: EtcdEndpoints,
    watch: { prefix: string; startRevision: number; observer: WatchObserver; log: Log; onLost: () => void },
  ) {
    this.#endpoints = endpoints;
    this.#prefix = watch.prefix;
    this.#nextRevision = watch.startRevision;
    this.#observer = watch.observer;
    this.#log = watch.log;
    this.#onLost = watch.onLost;
    this.#open();
  }

  requestProgress(): void {
    if (this.#created) this.#stream?.write(request.encode({ progressRequest: {} }));
  }

  cancel(): void {
    this.#ended = true;
    this.#close();
  }

  /** Ends the watch, and tells the observer why. */
  fail(error: EtcdError): void {
    if (this.#ended) return;
    this.cancel();
    this.#observer.closed(error);
  }

  #close(): void {
    this.#cancelTimer?.();
    this.#cancelTimer = undefined;
    const stream = this.#stream;
    this.#stream = undefined;
    this.#created = false;
    stream?.cancel();
  }

  #open(): void {
    if (this.#ended) return;
    const channel = this.#endpoints.pick();
    const stream = channel.stream(
      watchMethod,
      { hasleader: 'true' },
      {
        message: (bytes) => {
          if (this.#stream === stream) this.#receive(stream, response.decode(bytes));
        },
        ended: (error) => this.#lost(stream, error?.message ?? 'stream ended'),
      },
    );
    this.#channel = channel;
    this.#stream = stream;
    this.#cancelTimer = systemClock.after(createTimeoutMs, () => this.#lost(stream, 'not acknowledged in time'));
    const createRequest = {
      key: keyBytes(this.#prefix),
      rangeEnd: keyBytes(prefixEnd(this.#prefix)),
      startRevision: this.#nextRevision,
      progressNotify: true,
    };
    stream.write(request.encode({ createRequest }));
  }

  #lost(stream: EtcdStream, why: string): void {
    if (this.#stream !== stream || this.#ended) return;
    this.#log.debug({ prefix: this.#prefix, member: this.#channel?.url, why }, 'lost the watch stream from the store');
    if (this.#channel) this.#endpoints.avoid(this.#channel);
    this.#close();
    this.#onLost();
    const delayMs = backoffMs(++this.#failures, reopenDelayMs, reopenDelayMaxMs);
    this.#cancelTimer = systemClock.after(delayMs, () => this.#open());
  }

  #receive(stream: EtcdStream, message: WatchResponse): void {
    if (message.canceled) {
      if (message.compactRevision > 0) {
        this.fail(new EtcdError('compacted', 'etcdserver: mvcc: required revision has been compacted'));
      } else this.#lost(stream, message.cancelReason);
      return;
    }
    if (message.created) {
      this.#cancelTimer?.();
      this.#created = true;
      this.#failures = 0;
      return;
    }
    if (message.events.length > 0) this.#deliver(message);
    else this.#progress(message.header?.revision ?? 0);
  }

  #deliver(message: WatchResponse): void {
    const events: StoreEvent[] = [];
    for (const { type, kv } of message.events) {
      // etcd can send events that are older than requested (issue 20221)
      if (kv === undefined || kv.modRevision < this.#nextRevision) continue;
      events.push({ type: type === deleteType ? 'delete' : 'put', kv: keyValueOf(kv) });
    }
    const last = events.at(-1);
    if (last === undefined) return;
    this.#nextRevision = last.kv.modRevision + 1;
    this.#observer.events(events, last.kv.modRevision);
  }

  #progress(revision: number): void {
    if (!progressIsOrderedIn(this.#channel?.version ?? '')) return;
    if (revision + 1 > this.#nextRevision) this.#nextRevision = revision + 1;
    this.#observer.progress(revision);
  }
}
