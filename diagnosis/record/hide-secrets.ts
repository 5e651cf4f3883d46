import { createHmac, randomBytes } from 'node:crypto';
import { lastAppliedAnnotation } from '../../api/meta/annotations.ts';
import { isObject } from '../../base/json-object.ts';
import { UserError } from '../../base/user-error.ts';
import type { AnyObject } from '../model/object.ts';

/** Random for each process, so that a secret cannot be found by looking up its digest in a precomputed table. */
const salt = randomBytes(16);
const digestCharacters = 6;

function hidden(value: unknown, encoding: BufferEncoding): string {
  const text = String(value);
  const digest = createHmac('sha256', salt).update(text).digest('hex').slice(0, digestCharacters);
  return `(hidden, ${Buffer.from(text, encoding).length} bytes, ${digest})`;
}

const isSecret = ({ kind, apiVersion }: AnyObject): boolean => kind === 'Secret' && apiVersion === 'v1';

type Secret = AnyObject & { data?: unknown; stringData?: unknown };

/** Replaces each confidential value of a Secret. `kubectl apply` copies the values into an annotation, too. */
function mapValues(secret: Secret, replace: (value: unknown, encoding: BufferEncoding) => unknown): Secret {
  const { data, metadata } = secret;
  const applied = metadata?.annotations?.[lastAppliedAnnotation];
  return {
    ...secret,
    ...(applied !== undefined && {
      metadata: {
        ...metadata,
        annotations: { ...metadata?.annotations, [lastAppliedAnnotation]: replace(applied, 'utf8') as string },
      },
    }),
    ...(isObject(data) && {
      data: Object.fromEntries(Object.entries(data).map(([key, value]) => [key, replace(value, 'base64')])),
    }),
  };
}

/** Replaces the values of a Secret with their length and a digest, so that changes remain visible. */
export function hideSecrets(object: AnyObject): AnyObject {
  if (!isSecret(object)) return object;
  const { stringData: _, ...rest } = object as Secret;
  return mapValues(rest, hidden);
}

/** Undoes `hideSecrets` in an edited copy of `stored`: each placeholder that the user kept gets its value back. */
export function restoreSecrets(edited: AnyObject, stored: AnyObject): AnyObject {
  if (!isSecret(stored)) return edited;
  const values = new Map<unknown, unknown>();
  mapValues(stored, (value, encoding) => values.set(hidden(value, encoding), value));
  return mapValues(edited, (value) => {
    if (typeof value !== 'string' || !value.startsWith('(hidden')) return value;
    if (values.has(value)) return values.get(value);
    throw new UserError(
      `the placeholder ${value} matches no value of the Secret; if the Secret has changed, cancel and edit it again`,
    );
  });
}
