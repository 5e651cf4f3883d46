import { invalid, type FieldError } from '../../meta/field-error.ts';
import type { ObjectMeta } from '../../types/meta-v1.ts';

/** The name suffix of policies and webhooks that the API server loads from files (`staticManifestsDir`). */
export const staticSuffix = '.static.k8s.io';

const why =
  `names ending with ${JSON.stringify(staticSuffix)} are reserved for static manifest-based configurations and cannot be ` +
  'managed via the API';

interface Named {
  readonly metadata?: ObjectMeta;
}

const isStatic = ({ metadata }: Named): boolean => metadata?.name?.endsWith(staticSuffix) ?? false;

/** Refuses the reserved suffix for objects that are created through the API. */
export const validateNoStaticName = (object: Named): FieldError[] =>
  isStatic(object) ? [invalid('metadata.name', object.metadata?.name, why)] : [];

/** Existing objects may keep a name with the reserved suffix, but each update gets a warning. */
export const staticNameWarnings = (object: Named, old: Named | undefined): string[] =>
  old !== undefined && isStatic(object) ? [`metadata.name: ${why}`] : [];
