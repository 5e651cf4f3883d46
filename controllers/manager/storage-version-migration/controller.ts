import { rfc3339 } from '../../../base/clock.ts';
import type { CustomResourceDefinition } from '../../../api/types/apiextensions-v1.ts';
import type { StorageVersionMigration } from '../../../api/types/storagemigration-v1.ts';
import { ApiError, type KubeObject, type Lister, type ResourceRef } from '../../../client/types.ts';
import { ifFound, isConflict, isExpired, isNotFound, isPathNotFound, messageOf } from '../../../client/api-errors.ts';
import { discoverResources, isGroupIncomplete } from '../../../client/discovery.ts';
import { customResourceDefinitions, storageVersionMigrations } from '../../../client/resources.ts';
import type { Controller, ControllerContext } from '../controller-context.ts';
import { keyReconciler } from '../key-reconciler.ts';
import { watch } from '../watch.ts';
import { finalStatus, nextMigration, resourceKey, runningStatus, type Outcome } from './plan.ts';

const pageItems = 500;
const requiredVerbs = ['update', 'patch', 'list'];
/** How long after its creation a migration waits for the API server to serve the resource, before it fails. */
const unservedMsMax = 60_000;

/**
 * True if the server is busy, unreachable or does not serve the version, or if a list's continue token expired. The
 * migration then restarts later.
 */
const isTransient = (error: unknown): boolean =>
  isExpired(error) ||
  isPathNotFound(error) ||
  (error instanceof ApiError && (error.code === 0 || error.code === 429 || error.code >= 500));

/**
 * Rewrites all objects of a resource, so that they are stored in the current storage version and with the current
 * encryption key.
 */
export function storageVersionMigratorController(context: ControllerContext): Controller {
  const migrations = context.informers.informer(storageVersionMigrations, { mayBeUnknown: true });
  const migrator = new Migrator(context, migrations.lister);
  return keyReconciler(context, {
    name: 'storage-version-migrator',
    workers: 2,
    watches: [watch(migrations, { wakes: resourceKey })],
    reconcile: (resource, signal) => migrator.migrateNext(resource, signal),
  });
}

class Migrator {
  readonly #context: ControllerContext;
  readonly #migrations: Lister<StorageVersionMigration>;

  constructor(context: ControllerContext, migrations: Lister<StorageVersionMigration>) {
    this.#context = context;
    this.#migrations = migrations;
  }

  async migrateNext(key: string, signal: AbortSignal): Promise<void> {
    const own = this.#migrations.list().filter((migration) => resourceKey(migration) === key);
    const next = nextMigration(own);
    if (next === undefined) return;
    const discovery = await discoverResources(this.#context.client, signal);
    const ref = discovery.resources.find(({ resource, group }) => `${resource}.${group}` === key);
    if (ref === undefined) {
      if (isGroupIncomplete(discovery, next.spec?.resource.group ?? '')) throw new Error(`cannot discover ${key}`);
      const ageMs = this.#context.clock.nowMs() - Date.parse(next.metadata?.creationTimestamp ?? '');
      if (ageMs < unservedMsMax) throw new Error(`${key} is not served yet`);
      await this.#finish(next, 'Failed', 'the server does not serve this resource');
      return;
    }
    if (requiredVerbs.every((verb) => ref.verbs.includes(verb))) await this.#migrate(next, ref, key, signal);
    else await this.#finish(next, 'Failed', `the resource must support these verbs: ${requiredVerbs.join(', ')}`);
  }

  async #migrate(
    migration: StorageVersionMigration,
    ref: ResourceRef,
    key: string,
    signal: AbortSignal,
  ): Promise<void> {
    const objects = this.#context.client.resource<KubeObject>(ref, { metadataOnly: true });
    const definition = await this.#definition(key);
    const { metadata } = await objects.list({ limit: 1 });
    const version = migration.status?.resourceVersion || (metadata.resourceVersion ?? '');
    const status = runningStatus(version, this.#now());
    const running = migration.status?.resourceVersion
      ? migration
      : await this.#client.updateStatus({ ...migration, status });
    try {
      await this.#rewriteAll(ref, signal);
    } catch (error) {
      if (signal.aborted || isTransient(error)) throw error;
      await this.#finish(running, 'Failed', `migration encountered unhandled error: ${messageOf(error)}`);
      return;
    }
    if (signal.aborted) return;
    if (definition !== undefined) await this.#forgetOldVersions(definition);
    await this.#finish(running, 'Succeeded', 'Migration completed');
  }

  async #rewriteAll(ref: ResourceRef, signal: AbortSignal): Promise<void> {
    const objects = this.#context.client.resource<KubeObject>(ref, { metadataOnly: true });
    const list = (from?: string) => objects.list({ limit: pageItems, continue: from, signal });
    let token: string | undefined;
    do {
      const page = await list(token).catch((error: unknown) => {
        // a 410 offers a token for the remaining objects at the latest revision; newer writes need no migration
        const offered = isExpired(error) && error.status?.metadata?.continue;
        if (!offered) throw error;
        return list(offered);
      });
      for (const { metadata } of page.items) {
        if (signal.aborted) return;
        const { name = '', namespace, uid, resourceVersion } = metadata ?? {};
        try {
          // a no-op patch makes the server rewrite the object if its stored form is outdated
          await objects.patch(name, 'merge', { metadata: { uid, resourceVersion } }, namespace);
        } catch (error) {
          // a conflict or a missing object is harmless: another client has just rewritten or deleted the object
          if (isPathNotFound(error) || (!isConflict(error) && !isNotFound(error))) throw error;
        }
      }
      token = page.metadata.continue;
    } while (token);
  }

  async #definition(name: string): Promise<CustomResourceDefinition | undefined> {
    return ifFound(this.#context.client.resource(customResourceDefinitions).get(name));
  }

  /**
   * Removes the old versions from the CRD's `storedVersions`. `definition` is the CRD as read before the migration.
   * Does nothing if the CRD has changed since then, because objects may now be stored in another version.
   */
  async #forgetOldVersions(definition: CustomResourceDefinition): Promise<void> {
    const stored = definition.spec.versions.filter(({ storage }) => storage).map(({ name }) => name);
    const client = this.#context.client.resource(customResourceDefinitions);
    const latest = await client.get(definition.metadata?.name ?? '');
    if (latest.metadata?.generation !== definition.metadata?.generation) return;
    if (latest.status?.storedVersions?.join() === stored.join()) return;
    const { name = '', resourceVersion } = latest.metadata ?? {};
    const change = { metadata: { resourceVersion }, status: { storedVersions: stored } };
    await client.patch(name, 'merge', change, undefined, 'status');
  }

  async #finish(migration: StorageVersionMigration, outcome: Outcome, message: string): Promise<void> {
    await this.#client.updateStatus({ ...migration, status: finalStatus(migration, outcome, message, this.#now()) });
  }

  get #client() {
    return this.#context.client.resource(storageVersionMigrations);
  }

  #now(): string {
    return rfc3339(this.#context.clock.nowMs());
  }
}
