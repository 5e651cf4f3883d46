import { createHash } from 'node:crypto';
import { LruCache } from '../base/lru-cache.ts';
import type { Event } from '../api/types/core-v1.ts';
import { BoundedQueue } from '../base/bounded-queue.ts';
import { elapsedMs, rfc3339, sleep, systemClock, type Clock } from '../base/clock.ts';
import { silentLog, type Log } from '../base/log.ts';
import { truncated } from '../base/text/truncated.ts';
import { backoffMs } from '../base/time/backoff-ms.ts';
import { isAlreadyExists, isNotFound, isOutage, messageOf } from './api-errors.ts';
import { apiVersionOf, events } from './resources.ts';
import type { KubeClient, KubeObject, ResourceRef } from './types.ts';

const queuedEventsMax = 500;
const rememberedEventsMax = 2_000;
/**
 * The number of events per object and type that may be sent in a burst. After the burst, one more is allowed every 5
 * minutes, as in client-go's spam filter.
 */
const burstPerObject = 25;
const refillMs = 300_000;
/** how long `stop` waits for queued events to be sent; it drops the rest */
const drainMs = 1_000;
/** In an outage, an event is sent up to 12 times, as in client-go. The pause doubles up to client-go's 10 s. */
const triesMax = 12;
const retryMsFirst = 250;
const retryMsMax = 10_000;

export type EventType = 'Normal' | 'Warning';

export interface EventRecorder {
  /**
   * Records an event. It never throws and never waits. `ref` is the object's resource type, and `fieldPath` names a
   * part of the object, such as a container.
   */
  event(
    ref: ResourceRef,
    object: KubeObject,
    type: EventType,
    reason: string,
    message: string,
    fieldPath?: string,
  ): void;
  /** Sends queued events, then stops. */
  stop(): Promise<void>;
}

export interface EventRecorderOptions {
  readonly client: KubeClient;
  /** the source of the events, such as `deployment-controller` or `kubelet` */
  readonly component: string;
  readonly host?: string;
  readonly clock?: Clock;
  readonly log?: Log;
}

/** An Event that is already in the API. If the same event occurs again, we only increase its count. */
interface Written {
  readonly name: string;
  readonly namespace: string;
  count: number;
}

/** Writes core/v1 Events in the background, one at a time; drops them when the queue is full. */
export function createEventRecorder(options: EventRecorderOptions): EventRecorder {
  return new Recorder(options);
}

class Recorder implements EventRecorder {
  readonly #options: EventRecorderOptions;
  readonly #clock: Clock;
  readonly #log: Log;
  readonly #queue = new BoundedQueue<Event>(queuedEventsMax);
  readonly #written = new LruCache<Written>(rememberedEventsMax);
  readonly #budgets = new LruCache<{ tokens: number; atMs: number }>(rememberedEventsMax);
  #sending: Promise<void> | undefined;
  readonly #stop = new AbortController();
  #sequence = 0;

  constructor(options: EventRecorderOptions) {
    this.#options = options;
    this.#clock = options.clock ?? systemClock;
    this.#log = options.log ?? silentLog;
  }

  event(
    ref: ResourceRef,
    object: KubeObject,
    type: EventType,
    reason: string,
    message: string,
    fieldPath?: string,
  ): void {
    const { metadata } = object;
    if (this.#stop.signal.aborted || !metadata?.name) return;
    if (!this.#takeToken(`${metadata.uid ?? metadata.name} ${type}`)) return;
    const now = rfc3339(this.#clock.nowMs());
    const namespace = metadata.namespace ?? 'default';
    // As in client-go, names end with the time in nanoseconds in hex. That makes them unique without random numbers.
    const nanoseconds = BigInt(Math.floor(this.#clock.nowMs())) * 1_000_000n + BigInt(this.#sequence++ % 1e6);
    const { component, host } = this.#options;
    this.#queue.push({
      apiVersion: 'v1',
      kind: 'Event',
      metadata: { name: `${metadata.name.slice(0, 230)}.${nanoseconds.toString(16)}`, namespace },
      involvedObject: {
        apiVersion: apiVersionOf(ref),
        kind: ref.kind,
        name: metadata.name,
        namespace: metadata.namespace,
        uid: metadata.uid,
        resourceVersion: metadata.resourceVersion,
        ...(fieldPath !== undefined && { fieldPath }),
      },
      type,
      reason,
      message: truncated(message, 1024),
      source: { component, host },
      reportingComponent: component,
      reportingInstance: host ?? '',
      firstTimestamp: now,
      lastTimestamp: now,
      count: 1,
    });
    this.#sending ??= this.#drain();
  }

  async stop(): Promise<void> {
    this.#stop.abort(new Error('the event recorder was stopped'));
    if (!this.#sending) return;
    const cancel = this.#clock.after(drainMs, () => this.#queue.clear());
    await this.#sending;
    cancel();
  }

  async #drain(): Promise<void> {
    await Promise.resolve();
    for (let event = this.#queue.shift(); event; event = this.#queue.shift()) {
      try {
        await this.#writeWithRetries(event);
      } catch (error) {
        this.#log.debug({ error: messageOf(error), reason: event.reason }, 'could not write an event');
        if (this.#stop.signal.aborted) this.#queue.clear();
      }
    }
    this.#sending = undefined;
  }

  async #writeWithRetries(event: Event): Promise<void> {
    for (let tries = 1; ; tries++) {
      try {
        return await this.#write(event, tries > 1);
      } catch (error) {
        if (!isOutage(error) || tries === triesMax) throw error;
      }
      await sleep(backoffMs(tries, retryMsFirst, retryMsMax), this.#clock, this.#stop.signal);
    }
  }

  async #write(event: Event, isRetry: boolean): Promise<void> {
    const resource = this.#options.client.resource(events);
    const { involvedObject: object, lastTimestamp, type, reason, message } = event;
    const key = createHash('sha1')
      .update([object.kind, object.uid ?? object.name, object.fieldPath, type, reason, message].join('\0'))
      .digest('base64');
    const before = this.#written.get(key);
    if (before) {
      try {
        const change = { count: before.count + 1, lastTimestamp };
        await resource.patch(before.name, 'strategic', change, before.namespace);
        before.count++;
        return;
      } catch (error) {
        // Events expire after an hour. If the event is gone, a repetition creates a new one.
        if (!isNotFound(error)) throw error;
      }
    }
    try {
      await resource.create(event, event.metadata.namespace);
    } catch (error) {
      // an earlier try has created the event, but its response was lost
      if (!isRetry || !isAlreadyExists(error)) throw error;
    }
    this.#written.set(key, { name: event.metadata.name ?? '', namespace: event.metadata.namespace ?? '', count: 1 });
  }

  #takeToken(object: string): boolean {
    const nowMs = elapsedMs(this.#clock);
    const before = this.#budgets.get(object) ?? { tokens: burstPerObject, atMs: nowMs };
    const tokens = Math.min(burstPerObject, before.tokens + (nowMs - before.atMs) / refillMs);
    this.#budgets.set(object, { tokens: tokens >= 1 ? tokens - 1 : tokens, atMs: nowMs });
    return tokens >= 1;
  }
}
