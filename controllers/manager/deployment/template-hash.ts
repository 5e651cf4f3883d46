import { specEqual } from '../../../api/meta/deep-equal.ts';
import type { PodTemplateSpec } from '../../../api/types/core-v1.ts';

export const templateHashLabel = 'pod-template-hash';

/** The characters of Kubernetes' generated names: no vowels, and none that look alike. */
const alphabet = 'bcdfghjklmnpqrstvwxz2456789';

/** JSON with sorted keys and without undefined fields, so that equal templates have equal strings. */
function canonical(value: unknown): string {
  if (Array.isArray(value)) return `[${value.map(canonical).join(',')}]`;
  if (typeof value !== 'object' || value === null) return JSON.stringify(value);
  const entries = Object.entries(value).filter(([, v]) => v !== undefined && v !== null);
  entries.sort(([a], [b]) => (a < b ? -1 : 1));
  return `{${entries.map(([k, v]) => `${JSON.stringify(k)}:${canonical(v)}`).join(',')}}`;
}

/** Returns a 32-bit FNV-1a hash, with each decimal digit mapped to `alphabet` as in rand.SafeEncodeString. */
export function templateHash(template: PodTemplateSpec, collisionCount = 0): string {
  let hash = 0x811c9dc5;
  for (const byte of Buffer.from(`${canonical(template)}${collisionCount === 0 ? '' : `#${collisionCount}`}`)) {
    hash = Math.imul(hash ^ byte, 0x01000193) >>> 0;
  }
  return Array.from(String(hash))
    .map((digit) => alphabet[digit.charCodeAt(0) % alphabet.length])
    .join('');
}

function withoutHash(template: PodTemplateSpec | undefined): PodTemplateSpec {
  const { [templateHashLabel]: _, ...labels } = template?.metadata?.labels ?? {};
  return { ...template, metadata: { ...template?.metadata, labels, creationTimestamp: undefined } };
}

/** True if the templates are equal, ignoring the pod-template-hash label. */
export const sameTemplate = (a: PodTemplateSpec | undefined, b: PodTemplateSpec | undefined): boolean =>
  specEqual(withoutHash(a), withoutHash(b));
