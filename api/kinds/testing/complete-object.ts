import { normalizeObject } from '../../codec/body.ts';
import { errorText } from '../../meta/field-error.ts';
import type { GroupVersionKind } from '../../schema/schema.ts';
import { applyDefaults } from '../apply-defaults.ts';
import { validateCreate } from '../validate.ts';

export type Json = Record<string, unknown>;

export const gvkOf = (kind: string, group = ''): GroupVersionKind => ({ group, version: 'v1', kind });

/** the metadata of an existing object */
export const meta = { name: 'x', namespace: 'default', uid: 'u', resourceVersion: '1' };

/** Returns the object as validation receives it: normalized and defaulted. */
export const completeObject = (gvk: GroupVersionKind, fields: Json, metadata: Json = meta): Json =>
  applyDefaults(normalizeObject({ metadata, ...fields }, gvk), gvk);

/** A pod with one container. */
export const podWith = (spec: Json): Json =>
  completeObject(gvkOf('Pod'), { spec: { containers: [{ name: 'c', image: 'i' }], ...spec } });

export const errorsOfNew = (gvk: GroupVersionKind, object: Json): string[] =>
  validateCreate(gvk, object).map(errorText);
