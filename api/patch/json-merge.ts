/**
 * JSON merge patch (RFC 7386): maps merge, null removes, everything else replaces. Unlike the RFC, Kubernetes also
 * removes null fields from the objects in a list.
 */
import { isObject } from '../../base/json-object.ts';
import { setOwn } from '../meta/clone.ts';

/** Returns a new value; neither argument is changed. */
export function applyMergePatch(target: unknown, patch: unknown): unknown {
  if (Array.isArray(patch)) return patch.map((item) => applyMergePatch(undefined, item));
  if (!isObject(patch)) return patch;
  const result: Record<string, unknown> = isObject(target) ? { ...target } : {};
  for (const key of Object.keys(patch)) {
    const value = patch[key];
    if (value === null) delete result[key];
    else setOwn(result, key, applyMergePatch(Object.hasOwn(result, key) ? result[key] : undefined, value));
  }
  return result;
}
