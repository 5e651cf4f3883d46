import type { ListReader } from './list-reader.ts';
import type { ResourceStore } from './resource-store.ts';

/** The storage of a resource. All versions of a built-in resource share one. */
export interface Storage {
  /** the prefix of its keys in the store, such as `/registry/pods/` */
  readonly prefix: string;
  readonly store: ResourceStore;
  readonly reader: ListReader;
}
