import type { Event } from '../../../api/types/core-v1.ts';
import { sleep, type Clock } from '../../../base/clock.ts';
import { ListWatch, type Follower } from '../../../client/list-watch.ts';
import { events } from '../../../client/resources.ts';
import type { KubeClient } from '../../../client/types.ts';
import { timeNsOf, type Attributes, type LogGroup } from './log-record.ts';

/** The watch pauses while this many events are buffered. */
const waitingMax = 1000;
const bufferCheckMs = 100;

interface Noted {
  readonly revision: number;
  readonly group: LogGroup;
}

const withoutEmpty = (values: Readonly<Record<string, string | number | undefined>>): Attributes =>
  Object.fromEntries(Object.entries(values).filter(([, value]) => value !== undefined && value !== '')) as Attributes;

/**
 * Converts an Event to a log record, with the same attributes as the OpenTelemetry Collector's `k8s_events` receiver.
 */
export function eventLog(event: Event): LogGroup {
  const { metadata, involvedObject: object, source = {} } = event;
  const at = event.eventTime ?? event.lastTimestamp ?? event.firstTimestamp ?? metadata.creationTimestamp ?? '';
  return {
    scope: 'kuorum.dev/events',
    resource: withoutEmpty({
      'service.name': event.reportingComponent || source.component || 'kubernetes',
      'k8s.node.name': source.host,
      'k8s.object.kind': object.kind,
      'k8s.object.name': object.name,
      'k8s.object.uid': object.uid,
      'k8s.object.fieldpath': object.fieldPath,
      'k8s.object.api_version': object.apiVersion,
      'k8s.object.resource_version': object.resourceVersion,
    }),
    records: [
      {
        timeNs: timeNsOf(at),
        severity: event.type === 'Warning' ? 'WARN' : 'INFO',
        text: event.message ?? '',
        attributes: withoutEmpty({
          'k8s.event.reason': event.reason,
          'k8s.event.action': event.action,
          'k8s.event.start_time': event.firstTimestamp ?? undefined,
          'k8s.event.name': metadata.name,
          'k8s.event.uid': metadata.uid,
          'k8s.namespace.name': object.namespace ?? metadata.namespace,
          'k8s.event.count': event.count,
        }),
      },
    ],
  };
}

const revisionOf = ({ metadata }: { metadata?: { resourceVersion?: string } }): number =>
  Number(metadata?.resourceVersion ?? 0);

/** Watches the cluster's events. After a pause, it catches up on those that the API server still has. */
export class EventFeed {
  readonly #client: KubeClient;
  readonly #clock: Clock;
  readonly #waiting: Noted[] = [];
  /** all events up to this revision have been added to the buffer */
  #revision: number;

  /** The feed starts with the first event after `revision`. Pass 0 to get all existing events. */
  constructor(client: KubeClient, revision: number, clock: Clock) {
    this.#client = client;
    this.#revision = revision;
    this.#clock = clock;
  }

  /** Returns the buffered events without removing them, and the revision to resume from once they are exported. */
  peek(): { readonly groups: readonly LogGroup[]; readonly revision: number } {
    return { groups: this.#waiting.map(({ group }) => group), revision: this.#revision };
  }

  /** Removes the `count` oldest events. */
  drop(count: number): void {
    this.#waiting.splice(0, count);
  }

  run(signal: AbortSignal): Promise<void> {
    let listed: Event[] = [];
    const follower: Follower<Event> = {
      begin: () => void (listed = []),
      page: ({ items }) => {
        for (const event of items) listed.push(event);
        return true;
      },
      complete: (version) => this.#bufferList(listed.splice(0), Number(version), signal),
      event: (type, event) => (type === 'DELETED' ? undefined : this.#buffer(event, signal)),
    };
    return new ListWatch(this.#client.resource(events), {}, follower, { clock: this.#clock }).run(signal);
  }

  async #bufferList(listed: Event[], revision: number, signal: AbortSignal): Promise<void> {
    // start over if the revision has gone back, which happens after a restore from a backup
    if (revision < this.#revision) this.#revision = 0;
    for (const event of listed.sort((a, b) => revisionOf(a) - revisionOf(b))) await this.#buffer(event, signal);
    this.#revision = Math.max(this.#revision, revision);
  }

  async #buffer(event: Event, signal: AbortSignal): Promise<void> {
    const revision = revisionOf(event);
    if (revision <= this.#revision) return;
    while (this.#waiting.length >= waitingMax) await sleep(bufferCheckMs, this.#clock, signal);
    this.#waiting.push({ revision, group: eventLog(event) });
    this.#revision = revision;
  }
}
