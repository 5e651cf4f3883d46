import { type DescriptionData, readDescriptions } from './descriptions.generated.ts';

let read: DescriptionData | undefined;
/** Loads the descriptions on demand, because many servers never need them. */
const data = (): DescriptionData => (read ??= readDescriptions());

const conventions = 'More info: https://git.k8s.io/community/contributors/devel/sig-architecture/api-conventions.md';

/** The descriptions of metadata, spec and status, which the generated data omits, as all kinds share them. */
const commonFields: Readonly<Record<string, (kind: string) => string>> = {
  metadata: () => `Standard object's metadata. ${conventions}#metadata`,
  spec: (kind) => `Specification of the desired behavior of the ${kind}. ${conventions}#spec-and-status`,
  status: (kind) => `Most recently observed status of the ${kind}. Read-only. ${conventions}#spec-and-status`,
};

/** The description of a type such as `io.k8s.api.core.v1.Pod`; '' if it is unknown. */
export function typeDescription(type: string): string {
  const { texts, types } = data();
  return texts[types[type]?.[0] ?? -1] ?? '';
}

export function fieldDescription(type: string, field: string): string {
  const { texts, types } = data();
  const known = types[type];
  const index = known?.[1][field];
  if (index !== undefined) return texts[index] ?? '';
  // Only types with a `kind` field have the common fields.
  if (known?.[1]['kind'] === undefined) return '';
  return commonFields[field]?.(type.slice(type.lastIndexOf('.') + 1)) ?? '';
}
