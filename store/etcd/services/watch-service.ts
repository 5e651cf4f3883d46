import { untilAborted } from '../../../base/abort.ts';
import type { Method, ServerStream } from '../../../wire/grpc/server.ts';
import type { WatchCreateRequest, WatchRequest } from '../../../wire/proto/etcd-types.ts';
import type { Access } from '../../auth/access.ts';
import { type AuthErrorKind, AuthError } from '../../auth/types.ts';
import { keyRange } from '../../mvcc/key-name.ts';
import type { StoreEvent } from '../../mvcc/types.ts';
import { etcdError } from '../state-machine/errors.ts';
import { type MemberContext, headerOf } from '../driver/member-context.ts';
import { streaming, unlessLeaderLost } from './service.ts';
import type { Outlet, Watcher, WatchOutlet } from '../watches/watch-hub.ts';
import { watchAnswerCodec, WatchResponseEncoder, type WatchAnswer } from './watch-response.ts';

type Stream = ServerStream<WatchRequest, WatchAnswer>;

/** the watch id of a stream-wide progress notification, and of the response to a refused create request */
const noWatchId = -1;
const zeroKey = new Uint8Array(1);
const filter = { noPut: 0, noDelete: 1 } as const;
const watchersPerStreamMax = 100_000;

interface Registered {
  readonly id: number;
  readonly watcher: Watcher;
  readonly progressNotify: boolean;
  readonly fragment: boolean;
  /** encoded lists of events that wait for the rest of their revision */
  readonly kept: (readonly Uint8Array[])[];
}

const sizeOf = (event: StoreEvent): number =>
  event.kv.key.length +
  event.kv.value.length +
  (event.prevKv?.key.length ?? 0) +
  (event.prevKv?.value.length ?? 0) +
  64;

/** Splits the events of a response into parts below `bytesMax`, if possible. */
function fragments(events: readonly StoreEvent[], bytesMax: number): readonly (readonly StoreEvent[])[] {
  const parts: StoreEvent[][] = [];
  let bytes = 0;
  for (const event of events) {
    const size = sizeOf(event);
    const last = parts[parts.length - 1];
    if (last === undefined || bytes + size > bytesMax) {
      parts.push([event]);
      bytes = size;
    } else {
      last.push(event);
      bytes += size;
    }
  }
  return parts;
}

/** One Watch call, with all watchers of its stream. */
class WatchCall implements WatchOutlet {
  readonly #context: MemberContext;
  readonly #stream: Stream;
  readonly #outlet: Outlet;
  readonly #byId = new Map<number, Registered>();
  readonly #byWatcher = new Map<Watcher, Registered>();
  readonly #encoder: WatchResponseEncoder;
  #nextId = 0;
  /** true until the client has read the last progress notifications */
  #isProgressUnread = false;

  constructor(context: MemberContext, stream: Stream, encoder: WatchResponseEncoder) {
    this.#context = context;
    this.#stream = stream;
    this.#encoder = encoder;
    this.#outlet = context.hub.open(this);
  }

  async run(): Promise<void> {
    const { clock, limits, hub } = this.#context;
    const stopProgress = clock.every(limits.watchProgressMs, () => void this.#notifyProgress());
    try {
      await unlessLeaderLost(this.#context, this.#stream, this.#receive());
    } finally {
      stopProgress();
      hub.close(this.#outlet);
    }
  }

  deliver(watcher: Watcher, events: readonly StoreEvent[], revision: number, continues: boolean): boolean {
    const registered = this.#byWatcher.get(watcher);
    if (registered === undefined) return true;
    const { id, fragment, kept } = registered;
    for (const part of fragment ? fragments(events, this.#context.limits.maxRequestBytes) : [events]) {
      if (part.length > 0) kept.push(this.#encoder.encodeEvents(part, watcher.options.prevKv));
    }
    if (continues) return true;
    const header = headerOf(this.#context, revision);
    const parts = fragment || kept.length === 1 ? kept : [kept.flat()];
    let writable = true;
    for (const [i, part] of parts.entries()) {
      const more = i < parts.length - 1;
      writable = this.#stream.send(this.#encoder.encode({ header, watchId: id, events: part, fragment: more }));
    }
    kept.length = 0;
    return writable;
  }

  compacted(watcher: Watcher, compactRevision: number): void {
    const registered = this.#byWatcher.get(watcher);
    if (registered === undefined) return;
    this.#forget(registered);
    this.#stream.send({
      // etcd sends no revision in this response
      header: headerOf(this.#context, 0),
      watchId: registered.id,
      canceled: true,
      compactRevision,
    });
  }

  progress(revision: number): void {
    this.#stream.send({ header: headerOf(this.#context, revision), watchId: noWatchId });
  }

  drained(): Promise<void> {
    return this.#stream.drained();
  }

  async #receive(): Promise<void> {
    for await (const request of this.#stream.requests) {
      if (request.createRequest) {
        if (this.#context.auth.enabled) await this.#createIfPermitted(request.createRequest);
        else this.#create(request.createRequest);
      } else if (request.cancelRequest) this.#cancel(request.cancelRequest.watchId);
      else if (request.progressRequest) this.#context.hub.requestProgress(this.#outlet);
      // read the next request only after the client has read our responses
      await this.#stream.drained();
    }
    // the client has half-closed the stream, but still reads events
    if (this.#byId.size > 0) await untilAborted(this.#stream.signal);
  }

  /** As in etcd, permissions are checked only when a watch starts. Revoking them does not end a running watch. */
  async #createIfPermitted(request: WatchCreateRequest): Promise<void> {
    const key = request.key.length === 0 ? zeroKey : request.key;
    // as in etcd, the error for a negative revision (from `#create`) takes precedence over "permission denied"
    const check = (access: Access): void => {
      if (request.startRevision >= 0) access.range({ key, rangeEnd: request.rangeEnd });
    };
    try {
      await this.#context.auth.ask(this.#stream, check, () => this.#create(request));
    } catch (error) {
      if (!(error instanceof AuthError)) throw error;
      this.#refuse(watchRefusal(error));
    }
  }

  #create(request: WatchCreateRequest): void {
    const key = request.key.length === 0 ? zeroKey : request.key;
    const range = keyRange(key, request.rangeEnd);
    if (request.startRevision < 0) return this.#refuse('etcdserver: mvcc: required revision has been compacted');
    const emptyRange = !range.single && range.end !== undefined && range.start >= range.end;
    if (emptyRange) return this.#refuse('mvcc: watcher range is empty');
    if (request.watchId !== 0 && this.#byId.has(request.watchId)) {
      return this.#refuse('mvcc: duplicate watch ID provided on the WatchStream');
    }
    if (this.#byId.size >= watchersPerStreamMax) return this.#refuse('etcdserver: too many requests');
    const id = request.watchId === 0 ? this.#freeId() : request.watchId;
    const { hub } = this.#context;
    this.#stream.send({ header: headerOf(this.#context, hub.revision), watchId: id, created: true });
    const watcher = hub.watch(this.#outlet, {
      range,
      startRevision: request.startRevision,
      prevKv: request.prevKv,
      noPut: request.filters.includes(filter.noPut),
      noDelete: request.filters.includes(filter.noDelete),
    });
    const { progressNotify, fragment } = request;
    const registered: Registered = { id, watcher, progressNotify, fragment, kept: [] };
    this.#byId.set(id, registered);
    this.#byWatcher.set(watcher, registered);
  }

  #freeId(): number {
    while (this.#byId.has(this.#nextId)) this.#nextId++;
    return this.#nextId++;
  }

  #refuse(cancelReason: string): void {
    const header = headerOf(this.#context, this.#context.hub.revision);
    this.#stream.send({ header, watchId: noWatchId, created: true, canceled: true, cancelReason });
  }

  #cancel(id: number): void {
    const registered = this.#byId.get(id);
    if (registered === undefined) return;
    this.#forget(registered);
    this.#stream.send({ header: headerOf(this.#context, this.#context.hub.revision), watchId: id, canceled: true });
    // `hub.cancel` comes last: it may send a pending progress notification, which must follow the cancel response
    this.#context.hub.cancel(registered.watcher);
  }

  #forget({ id, watcher }: Registered): void {
    this.#byId.delete(id);
    this.#byWatcher.delete(watcher);
  }

  /** Sends a progress notification to each up-to-date watcher that asked for them and has had no recent events. */
  async #notifyProgress(): Promise<void> {
    if (this.#isProgressUnread) return;
    const { hub } = this.#context;
    for (const { id, watcher, progressNotify } of this.#byId.values()) {
      const quiet = !watcher.busy;
      watcher.busy = false;
      if (progressNotify && quiet && hub.isCurrent(watcher)) {
        this.#stream.send({ header: headerOf(this.#context, hub.revision), watchId: id });
      }
    }
    this.#isProgressUnread = true;
    await this.#stream.drained();
    this.#isProgressUnread = false;
  }
}

/** Returns the cancel reason of a refused watch. etcd's client parses the gRPC code from this text. */
function watchRefusal({ kind }: AuthError): string {
  const { message } = etcdError(kind);
  const name = refusalCodes[kind];
  if (name === undefined) return `rpc error: code = PermissionDenied desc = ${etcdError('permission-denied').message}`;
  return `rpc error: code = ${name} desc = ${message}`;
}

const refusalCodes: Partial<Record<AuthErrorKind, string>> = {
  'invalid-auth-token': 'Unauthenticated',
  'auth-old-revision': 'InvalidArgument',
  'user-empty': 'InvalidArgument',
};

export function watchMethods(context: MemberContext): Method[] {
  // shared by all streams, because an event often goes to watchers of several streams
  const encoder = new WatchResponseEncoder();
  const watch = streaming<WatchRequest, WatchAnswer>(
    '/etcdserverpb.Watch/Watch',
    (stream) => new WatchCall(context, stream, encoder).run(),
    context,
  );
  return [{ ...watch, response: watchAnswerCodec } as Method];
}
