import { nameIsPathSegment } from '../../meta/names.ts';
import { validateObjectMeta } from '../../meta/object-meta.ts';
import { fieldAt, fieldPaths, metadataLabels, type FieldLabels } from '../../meta/fields.ts';
import type { Event } from '../../types/core-v1.ts';
import { kind } from '../kind.ts';
import { eventCells, eventTexts } from './event-cells.ts';
import { validateCoreEvent } from './event-validation.ts';

/** the default of kube-apiserver's --event-ttl */
export const eventTtlSeconds = 3600;

const subjectParts = ['kind', 'namespace', 'name', 'uid', 'apiVersion', 'resourceVersion', 'fieldPath'];

/** Field selector labels for the object that an event is about. `name` is the field that holds the reference. */
export const subjectLabels = (name: 'involvedObject' | 'regarding'): FieldLabels =>
  Object.fromEntries(
    subjectParts.map((part) => [`${name}.${part}`, fieldAt(`involvedObject.${part}`, `regarding.${part}`)]),
  );

export const event = kind<Event>({
  group: '',
  version: 'v1',
  plural: 'events',
  createOnUpdate: true,
  ttlSeconds: eventTtlSeconds,
  ignoresPropagation: true,
  validate(event) {
    const errors = validateCoreEvent(event);
    // kube-apiserver checks the metadata only if the rest is valid, and accepts any name that is a path segment
    return errors.length > 0 ? errors : validateObjectMeta(event.metadata, true, nameIsPathSegment);
  },
  validateUpdate: validateCoreEvent,
  columns: { cells: eventCells, texts: eventTexts },
  fieldLabels: {
    ...metadataLabels,
    ...subjectLabels('involvedObject'),
    ...fieldPaths('reason', 'type'),
    reportingComponent: fieldAt('reportingComponent', 'reportingController'),
    source: fieldAt('source.component', 'deprecatedSource.component', 'reportingComponent', 'reportingController'),
  },
});
