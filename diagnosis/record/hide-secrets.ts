import { createHmac, randomBytes } from 'node:crypto';
import { lastAppliedAnnotation } from '../../api/meta/annotations.ts';
import type { AnyObject } from '../model/object.ts';

/** Random for each process, so that a secret cannot be found by looking up its digest in a precomputed table. */
const salt = randomBytes(16);
const digestCharacters = 6;

const hidden = (value: unknown): string => {
  const text = String(value);
  const digest = createHmac('sha256', salt).update(text).digest('hex').slice(0, digestCharacters);
  return `(hidden, ${Buffer.from(text, 'base64').length} bytes, ${digest})`;
};

const hideAll = (data: unknown): Record<string, string> =>
  Object.fromEntries(Object.entries(data ?? {}).map(([key, value]) => [key, hidden(value)]));

/** Replaces the values of a Secret with their length and a digest, so that changes remain visible. */
export function hideSecrets(object: AnyObject): AnyObject {
  if (object.kind !== 'Secret' || object.apiVersion !== 'v1') return object;
  const { data, stringData: _, ...rest } = object as AnyObject & { data?: unknown; stringData?: unknown };
  const annotations = { ...rest.metadata?.annotations };
  // kubectl apply copies the Secret's values into this annotation
  delete annotations[lastAppliedAnnotation];
  return {
    ...rest,
    metadata: { ...rest.metadata, annotations },
    ...(data !== undefined && { data: hideAll(data) }),
  };
}
