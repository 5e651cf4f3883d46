import type { KubeObject } from '../../api/meta/kube-object.ts';
import type { ResourceInfo } from '../../api/schema/resources.ts';
import type { Table } from '../../api/types/meta-v1.ts';

export interface TableOptions {
  readonly includeObject: 'None' | 'Metadata' | 'Object';
  readonly resourceVersion?: string;
  readonly continue?: string;
  readonly remainingItemCount?: number;
  /** sets columnDefinitions to null. Used if the client asks for `noHeaders`, and for watch events after the first */
  readonly noHeaders?: boolean;
  readonly nowMs: number;
}

/** Makes rows and columns for kubectl. */
export interface Printer {
  table(resource: ResourceInfo, objects: readonly KubeObject[], options: TableOptions): Table;
}
