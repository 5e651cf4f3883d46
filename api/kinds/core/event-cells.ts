import { unknown } from '../../columns/cell-text.ts';
import type { Cell, ColumnText } from '../../columns/columns.ts';
import { since } from '../../columns/human-duration.ts';

/** The fields for an Event's columns. The API groups core and events.k8s.io have them under different names. */
interface EventFacts {
  readonly name: string;
  readonly first?: string;
  readonly last?: string;
  readonly eventTime?: string;
  readonly series?: { count?: number; lastObservedTime?: string };
  readonly count?: number;
  readonly about?: { kind?: string; name?: string; fieldPath?: string };
  readonly component?: string;
  readonly host?: string;
  readonly type?: string;
  readonly reason?: string;
  readonly message?: string;
}

export function eventCells(event: EventFacts, nowMs: number): Cell[] {
  const first = event.first ? since(event.first, nowMs) : since(event.eventTime, nowMs);
  let last = event.last ? since(event.last, nowMs) : first;
  // An events.k8s.io event that occurred only once carries no count.
  let count = event.count ? event.count : 1;
  if (event.series) {
    last = event.series.lastObservedTime ? since(event.series.lastObservedTime, nowMs) : unknown;
    count = event.series.count ?? 0;
  }
  const kind = (event.about?.kind ?? '').toLowerCase();
  return [
    last,
    event.type ?? '',
    event.reason ?? '',
    event.about?.name ? `${kind}/${event.about.name}` : kind,
    event.about?.fieldPath ?? '',
    [event.component ?? '', event.host ?? ''].filter((text, index) => index === 0 || text !== '').join(', '),
    (event.message ?? '').trim(),
    first,
    count,
    event.name,
  ];
}

export const eventTexts: Readonly<Record<string, ColumnText>> = {
  'Last Seen': ['core.v1.Event', 'lastTimestamp'],
  Type: ['core.v1.Event', 'type'],
  Reason: ['core.v1.Event', 'reason'],
  Object: ['core.v1.Event', 'involvedObject'],
  Subobject: ['core.v1.ObjectReference', 'fieldPath'],
  Source: ['core.v1.Event', 'source'],
  Message: ['core.v1.Event', 'message'],
  'First Seen': ['core.v1.Event', 'firstTimestamp'],
  Count: ['core.v1.Event', 'count'],
};
