/** A resource from API discovery. `id` is its name as kubectl accepts it, such as `pods` or `deployments.apps`. */
export interface KindInfo {
  readonly id: string;
  readonly kind: string;
  readonly group: string;
  readonly version: string;
  readonly resource: string;
  readonly isNamespaced: boolean;
  readonly verbs: readonly string[];
  /** true if a CustomResourceDefinition or an aggregated API server defines the resource */
  readonly isCustom: boolean;
}

export const kindId = (resource: string, group: string): string => (group === '' ? resource : `${resource}.${group}`);
