import { sleep } from '../../base/clock.ts';
import type { Log } from '../../base/log.ts';
import { compareVersions } from '../../api/crd/version-order.ts';
import type { CustomResourceDefinition } from '../../api/types/apiextensions-v1.ts';
import type { Storage } from '../storage/storage.ts';
import type { ResourceInfo } from '../../api/schema/resources.ts';
import type { CustomEntries, CustomSource } from '../registry/catalog.ts';
import type { ResourceEntry } from '../registry/resource-entry.ts';
import type { CachedObject } from '../storage/cached-object.ts';
import { convertLarge } from './convert-large.ts';
import { contentHash } from '../../base/crypto/content-hash.ts';
import { customEntries } from './custom-entries.ts';
import type { VersionConverter } from './stored-form.ts';

export interface DefinitionSourceOptions {
  /** the storage of the CustomResourceDefinitions */
  readonly storage: Storage;
  readonly converterOf: (definition: CustomResourceDefinition) => VersionConverter;
  /** called with all custom resource types after each change of the definitions */
  readonly onChange: (entries: readonly ResourceEntry[]) => void;
  readonly log: Log;
}

/** How long we wait for the cache to catch up before we use it anyway. Without a store quorum it never catches up. */
const catchUpTimeoutMs = 500;
/** how long a request waits for the initial list of definitions before it is refused as unavailable */
const syncTimeoutMs = 500;
/** `#specs` is pruned when its size exceeds twice the number of definitions plus this slack */
const specsSlack = 64;
const none: CustomEntries = { entries: [], discovered: [] };

/** Sorts groups by name, and versions by priority, as in discovery. */
function sortedForDiscovery(discovered: readonly ResourceInfo[]): ResourceInfo[] {
  const text = (a: string, b: string): number => (a < b ? -1 : a > b ? 1 : 0);
  return [...discovered].sort(
    (a, b) => text(a.group, b.group) || compareVersions(a.version, b.version) || text(a.resource, b.resource),
  );
}

/**
 * Provides the resource types of all CustomResourceDefinitions in the watch cache. It rebuilds the entries of a
 * definition only when that definition has changed.
 */
export class DefinitionSource implements CustomSource {
  readonly #options: DefinitionSourceOptions;
  #made = new Map<CachedObject, CustomEntries>();
  /** specs by the definition's key */
  readonly #specs = new Map<string, WeakRef<CustomResourceDefinition['spec']>>();

  constructor(options: DefinitionSourceOptions) {
    this.#options = options;
  }

  get changes(): number {
    return this.#options.storage.store.cache.changes;
  }

  entries(): CustomEntries {
    const { storage, onChange } = this.#options;
    const made = new Map<CachedObject, CustomEntries>();
    for (const definition of storage.store.cache.range(storage.prefix)) {
      made.set(definition, this.#made.get(definition) ?? this.#make(definition));
    }
    this.#made = made;
    if (this.#specs.size > 2 * made.size + specsSlack) this.#dropSpecs();
    const all = [...made.values()];
    const entries = all.flatMap((one) => one.entries);
    const hidden = all.flatMap((one) => one.hidden ?? []);
    onChange([...entries, ...hidden]);
    return { entries, discovered: sortedForDiscovery(all.flatMap((one) => one.discovered)), hidden };
  }

  #dropSpecs(): void {
    for (const [key, spec] of this.#specs) if (spec.deref() === undefined) this.#specs.delete(key);
  }

  /**
   * Reuses the old spec object if the spec has not changed, which is the usual case.
   * That object is the cache key of the compiled schemas, so they are reused too.
   */
  #keepSpec({ key }: CachedObject, definition: CustomResourceDefinition): void {
    const before = this.#specs.get(key)?.deref();
    if (before !== undefined && contentHash(before) === contentHash(definition.spec)) definition.spec = before;
    else this.#specs.set(key, new WeakRef(definition.spec));
  }

  /** Creates the entries of a definition. Catches errors, so that an invalid definition does not affect others. */
  #make(cached: CachedObject): CustomEntries {
    const definition = cached.object as unknown as CustomResourceDefinition;
    try {
      this.#keepSpec(cached, definition);
      const needsNoWebhook = definition.spec.conversion?.strategy !== 'Webhook';
      return customEntries(
        definition,
        this.#options.converterOf(definition),
        needsNoWebhook ? convertLarge : undefined,
      );
    } catch (error) {
      this.#options.log.error({ name: definition.metadata?.name, err: error }, 'cannot serve a custom resource');
      return none;
    }
  }

  /**
   * Resolves with true once the cache has been filled, or with false after a timeout. A later refill causes no wait,
   * because the cache keeps its old content until the refill is complete.
   */
  async synced(): Promise<boolean> {
    const { cache } = this.#options.storage.store;
    return cache.revision > 0 || cache.waitFor(0, syncTimeoutMs);
  }

  async catchUp(): Promise<void> {
    try {
      await Promise.race([this.#options.storage.reader.catchUp(), sleep(catchUpTimeoutMs)]);
    } catch (error) {
      this.#options.log.debug({ err: error }, 'could not reload the custom resource definitions');
    }
  }
}
