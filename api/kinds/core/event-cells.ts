import { nameOf, unknown } from '../../columns/cell-text.ts';
import type { Cell, ColumnText } from '../../columns/columns.ts';
import { since } from '../../columns/human-duration.ts';
import type { Event } from '../../types/core-v1.ts';

export function eventCells(event: Event, nowMs: number): Cell[] {
  const { involvedObject: about, source } = event;
  const first = since(event.firstTimestamp || event.eventTime, nowMs);
  let last = event.lastTimestamp ? since(event.lastTimestamp, nowMs) : first;
  // An events.k8s.io event that occurred only once carries no count.
  let count = event.count ? event.count : 1;
  if (event.series) {
    last = event.series.lastObservedTime ? since(event.series.lastObservedTime, nowMs) : unknown;
    count = event.series.count ?? 0;
  }
  const kind = (about?.kind ?? '').toLowerCase();
  const component = source?.component || event.reportingComponent || '';
  const host = source?.host || event.reportingInstance;
  return [
    last,
    event.type ?? '',
    event.reason ?? '',
    about?.name ? `${kind}/${about.name}` : kind,
    about?.fieldPath ?? '',
    host ? `${component}, ${host}` : component,
    (event.message ?? '').trim(),
    first,
    count,
    nameOf(event),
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
