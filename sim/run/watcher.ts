import type { Random } from '../../base/random.ts';
import type { WatchRequest as HistoryWatch } from '../../check/history.ts';
import type { SimClient, SimStream } from '../simulator/types.ts';
import type { OpenWatch } from './recorder.ts';
import { RequestSource, defaultWeights } from './requests.ts';
import { eventOf, watchMessage, type WireEvent } from '../../check/wire.ts';
import type { WorkloadParts } from './workload-parts.ts';

interface WireWatchResponse {
  readonly header?: { readonly revision: number };
  readonly watchId: number;
  readonly created: boolean;
  readonly canceled: boolean;
  readonly compactRevision: number;
  readonly cancelReason: string;
  readonly fragment: boolean;
  readonly events: readonly WireEvent[];
}

/** The state of a watch. It is kept when the watch resumes on a new stream. */
interface Subscription {
  readonly request: HistoryWatch;
  /** the history's record of this watch on its latest stream */
  record: OpenWatch | undefined;
  /** the revision to resume from: all earlier events have arrived; 0 if unknown */
  next: number;
}

const watchesPerStreamMax = 3;
const streamMeanMs = 12_000;
const retryPauseMs = 200;
const noWatchId = -1;

/** A client's watches on one stream. If the stream breaks, the client continues them on another member. */
export class WatcherClient {
  readonly name: string;
  readonly #parts: WorkloadParts;
  readonly #index: number;
  readonly #random: Random;
  readonly #source: RequestSource;
  readonly #client: SimClient;
  #subscriptions: Subscription[] = [];
  #stream: SimStream<object> | undefined;
  #byId = new Map<number, Subscription>();
  #endStream: () => void = () => {};
  #stopped = false;
  #steady = false;

  constructor(parts: WorkloadParts, index: number) {
    this.name = `w${index}`;
    this.#parts = parts;
    this.#index = index;
    this.#random = parts.sim.random(`watcher ${this.name}`);
    this.#source = new RequestSource(this.#random, this.name, defaultWeights);
    this.#client = parts.sim.client(this.name);
  }

  async run(knownRevision: () => number): Promise<void> {
    const { sim, places } = this.#parts;
    while (!this.#stopped) {
      const candidates = places();
      if (this.#subscriptions.length === 0) this.#subscribe(knownRevision());
      if (candidates.length > 0) await this.#watchAt(candidates[this.#random.below(candidates.length)]!.place);
      if (this.#stopped) return;
      await sim.sleep(retryPauseMs * (0.5 + this.#random.next()));
      // sometimes begin new watches
      if (this.#random.next() < 0.3) this.#subscriptions = [];
    }
  }

  stop(): void {
    this.#stopped = true;
    this.#endStream();
  }

  /** Called near the end of a run. From now on the client reads without pauses and cancels no watches. */
  steady(): void {
    this.#steady = true;
    this.#stream?.setReading(true);
  }

  /** Requests a progress notification, which `isCurrent` needs to see how far the stream has advanced. */
  askProgress(): void {
    this.#stream?.send({ progressRequest: {} });
  }

  /**
   * True if the client has seen all events up to `revision`. As in etcd, a stream gets no progress notifications while
   * one of its watches has a future start revision. For such a stream, this method returns true without a check.
   */
  isCurrent(revision: number): boolean {
    const watched = [...this.#byId.values()];
    const begins = ({ record }: Subscription): number => record?.request.startRevision ?? 0;
    if (this.#stream === undefined) return false;
    return watched.some((one) => begins(one) > revision + 1) || watched.every(({ next }) => next > revision);
  }

  describe(): string {
    const watched = [...this.#byId.values()].map(({ record, next }) => `${record?.id ?? '?'} up to ${next - 1}`);
    return this.#stream === undefined ? 'no stream' : `watches ${watched.join(', ')}`;
  }

  #subscribe(revision: number): void {
    const count = 1 + this.#random.below(watchesPerStreamMax);
    this.#subscriptions = Array.from({ length: count }, () => {
      const next = this.#start(revision);
      return { request: this.#source.watch(next), record: undefined, next };
    });
  }

  /**
   * Returns a watch's start revision: 0 for now, a past one, or a future one. Real clients ask for a future revision
   * after reading from a member that is further ahead.
   */
  #start(revision: number): number {
    const drawn = this.#random.next();
    if (drawn < 0.4 || (drawn >= 0.9 && this.#steady)) return 0;
    if (drawn < 0.9) return Math.max(1, revision - this.#random.below(60));
    return revision + 1 + this.#random.below(20);
  }

  #watchAt(place: number): Promise<void> {
    const { sim, recorder } = this.#parts;
    const { name } = sim.cluster.members[place]!;
    return new Promise((resolve) => {
      const cancels: (() => void)[] = [];
      const end = (): void => {
        if (this.#endStream !== end) return;
        this.#endStream = () => {};
        for (const cancel of cancels) cancel();
        stream.cancel();
        this.#stream = undefined;
        for (const { record } of this.#byId.values()) if (record) record.closed ??= recorder.time();
        this.#byId.clear();
        resolve();
      };
      this.#endStream = end;
      const stream = this.#client.stream<object, WireWatchResponse>(place, 'Watch/Watch', {
        onMessage: (response) => this.#onResponse(response),
        onEnd: (error) => {
          sim.trace(this.name, () => `stream to ${name} ended: ${error?.message ?? 'no error'}`);
          end();
        },
      });
      this.#stream = stream;
      this.#createAll(stream, name);
      cancels.push(sim.after(this.#streamMs(), () => this.#steady || end()));
      cancels.push(this.#disturb(stream, 1500 + this.#random.below(3000)));
    });
  }

  /** Returns a random lifetime for a stream. Some last most of a run, to be open when faults hit their member. */
  #streamMs(): number {
    return streamMeanMs * (this.#random.next() < 0.25 ? 4 : 2 * this.#random.next());
  }

  #createAll(stream: SimStream<object>, member: string): void {
    const { recorder, stats, sim } = this.#parts;
    for (const [i, subscription] of this.#subscriptions.entries()) {
      const id = i + 1;
      const request: HistoryWatch =
        subscription.next > 0 ? { ...subscription.request, startRevision: subscription.next } : subscription.request;
      const resumes = subscription.record?.id;
      subscription.record = recorder.watch(this.#index, member, request, resumes);
      stats.add(resumes === undefined ? 'watches' : 'watchesResumed');
      this.#byId.set(id, subscription);
      sim.trace(this.name, () => `watch ${subscription.record!.id} at ${member}: ${JSON.stringify(request)}`);
      stream.send({ createRequest: watchMessage(request, id) });
    }
    // request progress while the watch is catching up: the notification must not overtake older events (etcd 15220)
    if (this.#random.next() < 0.3) this.askProgress();
  }

  #onResponse(response: WireWatchResponse): void {
    const { sim } = this.#parts;
    sim.trace(this.name, () => `← ${describeResponse(response)}`);
    const of = this.#byId.get(response.watchId);
    if (response.watchId === noWatchId) {
      if (response.canceled) {
        const error = new Error(`a watch was refused: ${response.cancelReason}`);
        sim.fail({ kind: 'check', timeMs: sim.nowMs, error });
        return;
      }
      for (const subscription of this.#byId.values()) {
        if ((subscription.record?.responses.length ?? 0) > 0) this.#onProgress(subscription, response);
      }
    } else if (of === undefined) {
      // these events were already in flight when the client cancelled
    } else if (response.created) {
      this.#push(of, 'created', response);
      of.next ||= (response.header?.revision ?? 0) + 1;
    } else if (response.canceled) this.#onCanceled(of, response);
    else if (response.events.length > 0) this.#onEvents(of, response);
    else this.#onProgress(of, response);
  }

  #onEvents(of: Subscription, response: WireWatchResponse): void {
    const events = response.events.map(eventOf);
    this.#parts.stats.add('watchEvents', events.length);
    const time = this.#parts.recorder.time();
    const { fragment, header } = response;
    of.record!.responses.push({ time, kind: 'events', revision: header?.revision ?? 0, events, fragment });
    // do not advance after a fragment: the next one may have more events of the same revision
    if (!response.fragment) of.next = Math.max(of.next, events.at(-1)!.kv.modRevision + 1);
  }

  #onProgress(of: Subscription, response: WireWatchResponse): void {
    this.#parts.stats.add('watchProgress');
    this.#push(of, 'progress', response);
    of.next = Math.max(of.next, (response.header?.revision ?? 0) + 1);
  }

  #onCanceled(of: Subscription, response: WireWatchResponse): void {
    const { recorder, stats } = this.#parts;
    of.record!.responses.push({
      time: recorder.time(),
      kind: 'canceled',
      revision: response.header?.revision ?? 0,
      compactRevision: response.compactRevision,
      ...(response.cancelReason !== '' && { reason: response.cancelReason }),
    });
    of.record!.closed = recorder.time();
    this.#byId.delete(response.watchId);
    this.#subscriptions = this.#subscriptions.filter((subscription) => subscription !== of);
    if (response.compactRevision > 0) {
      stats.add('watchesCompacted');
      // the client continues with the oldest revision that is left
      this.#subscriptions.push({ request: of.request, record: undefined, next: response.compactRevision });
    }
    if (this.#byId.size === 0) this.#endStream();
  }

  #push(of: Subscription, kind: 'created' | 'progress', response: WireWatchResponse): void {
    of.record!.responses.push({
      time: this.#parts.recorder.time(),
      kind,
      revision: response.header?.revision ?? 0,
    });
  }

  /** Sometimes requests progress, pauses reading, or cancels a watch. */
  #disturb(stream: SimStream<object>, everyMs: number): () => void {
    const { sim } = this.#parts;
    let cancel = (): void => {};
    const again = (): void => {
      cancel = sim.after(everyMs, () => {
        const what = this.#steady ? 1 : this.#random.next();
        const [id] = this.#byId.keys();
        if (what < 0.4) stream.send({ progressRequest: {} });
        else if (what < 0.55) {
          stream.setReading(false);
          sim.after(500 + this.#random.below(1500), () => stream.setReading(true));
        } else if (what < 0.62 && id !== undefined) stream.send({ cancelRequest: { watchId: id } });
        again();
      });
    };
    again();
    return () => cancel();
  }
}

function describeResponse(response: WireWatchResponse): string {
  const { watchId, header, created, canceled, compactRevision, events, fragment } = response;
  const what = created ? 'created' : canceled ? `canceled ${compactRevision}` : `${events.length} events`;
  const revisions = events.map(({ kv }) => kv.modRevision).join(' ');
  return `watch ${watchId} at ${header?.revision}: ${what} ${revisions}${fragment ? ' (more)' : ''}`;
}
