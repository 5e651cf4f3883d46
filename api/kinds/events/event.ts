import { normalizeObject } from '../../codec/body.ts';
import { fieldAt, fieldPaths, metadataLabels } from '../../meta/fields.ts';
import type { KubeObject } from '../../meta/kube-object.ts';
import type { Event as CoreEvent } from '../../types/core-v1.ts';
import type { Event } from '../../types/events-v1.ts';
import { eventCells, eventTexts } from '../core/event-cells.ts';
import { validateEvent, validateEventUpdate } from '../core/event-validation.ts';
import { eventTtlSeconds, subjectLabels } from '../core/event.ts';
import { kind } from '../kind.ts';

/** The fields that have different names in events.k8s.io/v1 and core/v1. */
const fieldNames: readonly (readonly [newer: string, older: string])[] = [
  ['regarding', 'involvedObject'],
  ['note', 'message'],
  ['reportingController', 'reportingComponent'],
  ['deprecatedSource', 'source'],
  ['deprecatedFirstTimestamp', 'firstTimestamp'],
  ['deprecatedLastTimestamp', 'lastTimestamp'],
  ['deprecatedCount', 'count'],
];
const toOlder = new Map(fieldNames);
const toNewer = new Map(fieldNames.map(([newer, older]) => [older, newer]));

const renamed = (object: object, names: ReadonlyMap<string, string>, apiVersion: string): KubeObject => ({
  ...Object.fromEntries(Object.entries(object).map(([field, value]) => [names.get(field) ?? field, value])),
  apiVersion,
});

/** events.k8s.io/v1 omits empty reporting fields. */
function withoutEmptyReporter(object: KubeObject): KubeObject {
  for (const field of ['reportingController', 'reportingInstance']) if (object[field] === '') delete object[field];
  return object;
}

/** The same objects as core/v1 events, with newer field names. */
export const event = kind<Event>({
  group: 'events.k8s.io',
  version: 'v1',
  plural: 'events',
  createOnUpdate: true,
  ttlSeconds: eventTtlSeconds,
  ignoresPropagation: true,
  validate: validateEvent,
  validateUpdate: validateEventUpdate,
  conversion: {
    group: '',
    version: 'v1',
    kind: 'Event',
    // normalize, because some core/v1 fields are serialized even when they are empty
    toStored: (object) => normalizeObject(renamed(object, toOlder, 'v1'), { group: '', version: 'v1', kind: 'Event' }),
    fromStored: (object) => withoutEmptyReporter(renamed(object, toNewer, 'events.k8s.io/v1')),
  },
  columns: {
    cells: (event, nowMs) => eventCells(renamed(event, toOlder, 'v1') as unknown as CoreEvent, nowMs),
    texts: eventTexts,
  },
  fieldLabels: {
    ...metadataLabels,
    ...subjectLabels('regarding'),
    ...fieldPaths('reason', 'type'),
    reportingController: fieldAt('reportingController', 'reportingComponent'),
  },
});
