import { unknownFields } from '../api/meta/configuration-shapes.ts';
import type { Shape } from '../base/json-shape.ts';
import type { Log } from '../base/log.ts';

/**
 * Logs the fields that `shape` lacks. Kubernetes refuses them, but earlier releases accepted them. Call it only once
 * the file has passed validation, because a typo such as `{secret:abc}` puts a secret into a field name.
 */
export function warnOfUnknownFields(flag: string, document: unknown, shape: Shape, log: Log): void {
  for (const field of unknownFields(document, shape)) {
    log.warn({ flag, field }, 'ignoring an unknown field in the configuration file');
  }
}

/** Reports a field that has no effect. Kubernetes refuses most of them; earlier releases accepted them. */
export type WarnOfField = (field: string, why: string) => void;

export const fieldWarner =
  (flag: string, log: Log): WarnOfField =>
  (field, why) =>
    log.warn({ flag, field }, `a field of the configuration file has no effect: ${why}`);
