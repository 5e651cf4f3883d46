/** A resource that the API server lists. `id` is `pods` or `deployments.apps`, as kubectl accepts it. */
export interface KindInfo {
  readonly id: string;
  readonly kind: string;
  readonly group: string;
  readonly version: string;
  readonly resource: string;
  readonly isNamespaced: boolean;
  readonly verbs: readonly string[];
  /** defined by a CustomResourceDefinition or another API server */
  readonly isCustom: boolean;
}

export const kindId = (resource: string, group: string): string => (group === '' ? resource : `${resource}.${group}`);
