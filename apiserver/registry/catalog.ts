import type { ResourceInfo } from '../../api/schema/resources.ts';
import { entries, entryFor, entryOfGroup, served, servedInfo } from './registry.ts';
import type { ResourceEntry } from './resource-entry.ts';

/** The resources of CustomResourceDefinitions. */
export interface CustomEntries {
  /** the resources that accept requests: those whose CRD has the condition NamesAccepted */
  readonly entries: readonly ResourceEntry[];
  /** the resources in discovery: those whose CRD has the condition Established */
  readonly discovered: readonly ResourceInfo[];
  /** the storage versions that are not served. The server deletes objects in them, so it needs no conversion */
  readonly hidden?: readonly ResourceEntry[];
}

export interface CustomSource {
  /** a counter that rises whenever a CRD changes */
  readonly changes: number;
  entries(): CustomEntries;
  /** resolves when all currently stored definitions have been loaded, or after a timeout */
  catchUp(): Promise<void>;
  /** resolves with false if the definitions could not be read in time */
  synced(): Promise<boolean>;
}

const keyOf = (group: string, version: string, resource: string): string => `${group}/${version}/${resource}`;

/**
 * The resources that this server serves now: built-in and custom ones. The catalog is rebuilt after a CRD changes, so
 * it is never older than the CRD cache.
 */
export class ResourceCatalog {
  readonly #source: CustomSource;
  #seen = -1;
  #custom = new Map<string, ResourceEntry>();
  #served: readonly ResourceInfo[] = served;
  #hidden: readonly ResourceEntry[] = [];

  constructor(source: CustomSource) {
    this.#source = source;
  }

  /** Waits briefly for the latest definitions, because another server may already serve their resources. */
  catchUp(): Promise<void> {
    return this.#source.catchUp();
  }

  /** Resolves with false if the CRDs have not been loaded yet. In that case a 404 could be wrong. */
  synced(): Promise<boolean> {
    return this.#source.synced();
  }

  #current(): Map<string, ResourceEntry> {
    const { changes } = this.#source;
    if (changes === this.#seen) return this.#custom;
    this.#seen = changes;
    const custom = this.#source.entries();
    const isNew = ({ group, version, resource }: ResourceInfo): boolean =>
      servedInfo(group, version, resource) === undefined;
    this.#custom = new Map(
      custom.entries
        .filter(({ info }) => isNew(info))
        .map((entry) => [keyOf(entry.info.group, entry.info.version, entry.info.resource), entry]),
    );
    this.#served = [...served, ...custom.discovered.filter(isNew)];
    this.#hidden = (custom.hidden ?? []).filter(({ info }) => isNew(info));
    return this.#custom;
  }

  entryFor(group: string, version: string, resource: string): ResourceEntry | undefined {
    return entryFor(group, version, resource) ?? this.#current().get(keyOf(group, version, resource));
  }

  /** Returns the entry of a built-in or custom resource. Among several versions, it prefers the storage version. */
  entryOfGroup(group: string, resource: string): ResourceEntry | undefined {
    const builtIn = entryOfGroup(group, resource);
    if (builtIn !== undefined) return builtIn;
    const versions = [...this.#current().values(), ...this.#hidden].filter(
      ({ info }) => info.group === group && info.resource === resource,
    );
    return versions.find((entry) => entry.custom?.isStorage) ?? versions[0];
  }

  /** The resources in discovery and OpenAPI. Returns the same array while nothing changes. */
  get served(): readonly ResourceInfo[] {
    this.#current();
    return this.#served;
  }

  servedInfo(group: string, version: string, resource: string): ResourceInfo | undefined {
    return servedInfo(group, version, resource) ?? this.#current().get(keyOf(group, version, resource))?.info;
  }

  get entries(): readonly ResourceEntry[] {
    return [...entries, ...this.#current().values()];
  }
}
