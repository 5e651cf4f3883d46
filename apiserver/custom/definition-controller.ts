/**
 * Manages the lifecycle of CRDs: accepts a new CRD's names, and marks the CRD as Established. When a CRD is being
 * deleted, this controller first deletes its custom objects.
 */
import { setMaxListeners } from 'node:events';
import pLimit from 'p-limit';
import { isConditionTrue, conditionOf } from '../../api/meta/conditions.ts';
import { rfc3339, sleep, type Clock } from '../../base/clock.ts';
import type { Log } from '../../base/log.ts';
import { messageOf } from '../../base/message-of.ts';
import { isWarningDue } from '../../base/is-warning-due.ts';
import { backoffMs } from '../../base/time/backoff-ms.ts';
import { StatusError } from '../../api/meta/status.ts';
import { approvalCondition } from '../../api/crd/approval.ts';
import {
  cleanupFinalizer,
  areNamesAccepted,
  withCondition,
  withEstablished,
  withNames,
} from '../../api/crd/definition-status.ts';
import type { CustomResourceDefinition, CustomResourceDefinitionStatus } from '../../api/types/apiextensions-v1.ts';
import type { GatePass } from '../request/request-context.ts';
import { entryOfGroup } from '../registry/registry.ts';
import type { Storage } from '../storage/storage.ts';
import type { InternalObjectStore } from '../objects/internal-object-store.ts';
import type { KubeObject } from '../../api/meta/kube-object.ts';

const group = 'apiextensions.k8s.io';
const resource = 'customresourcedefinitions';
const readyPollMs = 1_000;
/** the initial backoff, both after a failure and while a deleted definition's objects wait for their finalizers */
const retryMs = 1_000;
const retryMsMax = 60_000;
const pauseMsAfter = (attempts: number): number => backoffMs(attempts, retryMs, retryMsMax);
/** the limit of concurrent deletes */
const parallelDeletes = 8;
const parallelCleanups = 5;

export interface DefinitionControllerOptions {
  readonly storage: Storage;
  readonly objects: InternalObjectStore;
  readonly gate: { newPass(): GatePass };
  readonly clock: Clock;
  readonly log: Log;
}

const pluralOf = ({ spec, status }: CustomResourceDefinition): string =>
  status?.acceptedNames?.plural ?? spec.names.plural;

/** True if the error only means that the definition has changed or is gone. */
const isOutdated = (error: unknown): boolean => error instanceof StatusError && [404, 409].includes(error.code);

const othersOfGroup = (
  definition: CustomResourceDefinition,
  all: readonly CustomResourceDefinition[],
): CustomResourceDefinition[] =>
  all.filter((other) => other !== definition && other.spec.group === definition.spec.group);

/**
 * Runs in every API server at once. That is safe, because a write fails if the CRD has changed since it was read.
 * While it cleans up a deleted CRD, its writes only require that the CRD still has our finalizer.
 */
export class DefinitionController {
  readonly #options: DefinitionControllerOptions;
  readonly #abort = new AbortController();
  /** the clean-ups of deleted definitions that are under way, by uid */
  readonly #cleanups = new Map<string, Promise<void>>();
  /** the number of clean-ups and failed updates of each definition since it last changed */
  readonly #attempts = new WeakMap<CustomResourceDefinition, number>();
  readonly #limit = pLimit(parallelCleanups);
  #running: Promise<void> | undefined;
  #wake: () => void = () => {};

  constructor(options: DefinitionControllerOptions) {
    this.#options = options;
    setMaxListeners(0, this.#abort.signal); // each clean-up listens
  }

  start(): void {
    this.#running ??= this.#run();
  }

  async stop(): Promise<void> {
    this.#abort.abort(new Error('the server is stopping'));
    this.#wake();
    await this.#running;
    await Promise.all(this.#cleanups.values());
  }

  async #run(): Promise<void> {
    const { cache } = this.#options.storage.store;
    const { signal } = this.#abort;
    while (!signal.aborted) {
      if (!(await cache.waitFor(0, readyPollMs))) continue;
      const ended = new AbortController();
      const unsubscribe = cache.subscribe({
        event: () => this.#wake(),
        reset: () => {
          ended.abort();
          this.#wake();
        },
      });
      while (!ended.signal.aborted && !signal.aborted) {
        const changed = new Promise<void>((resolve) => (this.#wake = resolve));
        const again = await this.#pass();
        if (signal.aborted) break;
        if (again === undefined) await changed;
        else await Promise.race([changed, sleep(again, this.#options.clock, signal).catch(() => {})]);
      }
      unsubscribe();
    }
  }

  /**
   * Checks all definitions. Returns the delay in ms before the next check, or undefined if none is needed until a
   * definition changes.
   */
  async #pass(): Promise<number | undefined> {
    const { storage, gate } = this.#options;
    const gatePass = gate.newPass();
    const all = [...storage.store.cache.range(storage.prefix)].map(
      ({ object }) => object as unknown as CustomResourceDefinition,
    );
    let again: number | undefined;
    for (const definition of all) {
      try {
        await this.#sync(definition, all, gatePass);
      } catch (error) {
        const attempts = this.#countAttempt(definition);
        if (this.#report(definition, error, attempts)) again = Math.min(again ?? Infinity, pauseMsAfter(attempts));
      }
    }
    return again;
  }

  #countAttempt(definition: CustomResourceDefinition): number {
    const attempts = (this.#attempts.get(definition) ?? 0) + 1;
    this.#attempts.set(definition, attempts);
    return attempts;
  }

  /** Logs an error, less and less often. Returns false if it needs no retry. */
  #report({ metadata }: CustomResourceDefinition, error: unknown, attempts: number): boolean {
    if (isOutdated(error)) return false;
    const text = 'could not update the status of a custom resource definition; trying again';
    const level = isWarningDue(attempts) ? 'warn' : 'debug';
    this.#options.log[level]({ name: metadata?.name, err: error }, text);
    return true;
  }

  /** Finalizes a definition in the background, so that its objects and its webhook do not delay other definitions. */
  #startCleanup(definition: CustomResourceDefinition, now: string, gatePass: GatePass): void {
    const { uid = '', finalizers } = definition.metadata ?? {};
    if (this.#cleanups.has(uid) || !finalizers?.includes(cleanupFinalizer)) return;
    const { signal } = this.#abort;
    const attempts = this.#countAttempt(definition);
    const isEmpty = (): boolean =>
      this.#options.objects.hasNoCustomObjects(definition.spec.group, pluralOf(definition));
    const cleanUp = async (): Promise<void> => {
      const hadInstances = !isEmpty();
      await this.#limit(() => (signal.aborted ? undefined : this.#finalize(definition, now, gatePass))).catch(
        (error: unknown) => this.#report(definition, error, attempts),
      );
      for (let leftMs = pauseMsAfter(attempts); leftMs > 0 && !signal.aborted; leftMs -= retryMs) {
        await sleep(retryMs, this.#options.clock, signal).catch(() => {});
        if (hadInstances && isEmpty()) break;
      }
      this.#cleanups.delete(uid);
      this.#wake();
    };
    this.#cleanups.set(uid, cleanUp());
  }

  async #sync(
    definition: CustomResourceDefinition,
    all: CustomResourceDefinition[],
    gatePass: GatePass,
  ): Promise<void> {
    const now = rfc3339(this.#options.clock.nowMs());
    const named = areNamesAccepted(definition) ? undefined : withNames(definition, othersOfGroup(definition, all), now);
    if (named !== undefined) {
      // The rest of this pass must see these names as taken, even if our write conflicts with another server's.
      all[all.indexOf(definition)] = { ...definition, status: named };
      await this.#writeStatus(definition, named);
      return;
    }
    if (definition.metadata?.deletionTimestamp !== undefined) return this.#startCleanup(definition, now, gatePass);
    const approval = approvalCondition(definition);
    const known = conditionOf(definition, approval?.type ?? '');
    if (approval !== undefined && (known?.status !== approval.status || known.message !== approval.message)) {
      await this.#writeStatus(definition, withCondition(definition.status, approval, now));
      return;
    }
    const established = withEstablished(definition, now);
    if (established !== undefined) await this.#writeStatus(definition, established);
  }

  async #writeStatus(definition: CustomResourceDefinition, status: CustomResourceDefinitionStatus): Promise<void> {
    await this.#options.objects.update(group, resource, { ...definition, status }, 'status');
  }

  /**
   * Sets the Terminating condition; 'False' also removes our finalizer. Retries after other clients' updates.
   * Throws a conflict if another server has finished the clean-up.
   */
  async #markTerminating(
    definition: CustomResourceDefinition,
    condition: { status: 'True' | 'False'; reason: string; message: string },
    now: string,
  ): Promise<void> {
    const { objects } = this.#options;
    const { name = '', uid } = definition.metadata ?? {};
    const mark = (object: KubeObject): KubeObject => {
      const latest = object as unknown as CustomResourceDefinition;
      const { metadata, status } = latest;
      if (metadata?.uid !== uid || !metadata?.finalizers?.includes(cleanupFinalizer))
        throw new StatusError(409, 'Conflict', 'the definition is already finalized');
      if (isConditionTrue(latest, 'Established') !== isConditionTrue(definition, 'Established'))
        throw new StatusError(409, 'Conflict', 'the definition has just been established');
      const finalizers = metadata.finalizers.filter((each) => condition.status === 'True' || each !== cleanupFinalizer);
      return {
        ...object,
        metadata: { ...metadata, finalizers },
        status: withCondition(status, { type: 'Terminating', ...condition }, now),
      };
    };
    try {
      // Try `update` first, because it does not copy the schemas.
      await objects.update(group, resource, mark((await objects.get(group, resource, '', name)) ?? {}), 'status');
    } catch (error) {
      if (!(error instanceof StatusError) || error.code !== 409) throw error;
      await objects.changeStatus(group, resource, '', name, mark);
      // `changeStatus` ignores a missing definition, but its clean-up must stop.
      if ((await objects.get(group, resource, '', name))?.metadata?.uid !== uid) throw error;
    }
  }

  async #finalize(definition: CustomResourceDefinition, now: string, gatePass: GatePass): Promise<void> {
    let ended = { reason: 'NeverEstablished', message: 'resource was never established' };
    if (isConditionTrue(definition, 'Established')) {
      const progress = { reason: 'InstanceDeletionInProgress', message: 'CustomResource deletion is in progress' };
      const failure = 'InstanceDeletionFailed';
      // Keep the first error until a round succeeds. Each change of the condition would end the back-off.
      const hasFailed = conditionOf(definition, 'Terminating')?.reason === failure;
      const mark = (state: typeof progress) => this.#markTerminating(definition, { status: 'True', ...state }, now);
      if (!hasFailed) await mark(progress);
      const left = await this.#deleteInstances(definition, gatePass).catch(async (error: unknown) => {
        const message = `could not delete all instances: ${messageOf(error)}`;
        if (!hasFailed && !isOutdated(error)) await mark({ reason: failure, message });
        throw error;
      });
      if (left > 0) return hasFailed ? mark(progress) : undefined;
      ended = { reason: 'InstanceDeletionCompleted', message: 'removed all instances' };
    }
    await this.#markTerminating(definition, { status: 'False', ...ended }, now);
  }

  /** Deletes the objects of a definition. Returns the number of remaining ones, which wait for finalizers. */
  async #deleteInstances(definition: CustomResourceDefinition, gatePass: GatePass): Promise<number> {
    const { objects } = this.#options;
    const { spec } = definition;
    const plural = pluralOf(definition);
    // Skip a definition with the group and plural of a built-in resource, or we would delete the built-in objects.
    if (entryOfGroup(spec.group, plural) !== undefined) return 0;
    const left = [...(await objects.listNow(spec.group, plural))];
    // If another server has finished first, these objects may belong to a new definition with the same name.
    const { name = '', uid } = definition.metadata ?? {};
    if ((await objects.getNow(group, resource, '', name))?.metadata?.uid !== uid)
      throw new StatusError(409, 'Conflict', 'the definition is already finalized');
    const worker = async (): Promise<void> => {
      for (let object = left.shift(); object !== undefined; object = left.shift()) {
        const { metadata } = object;
        if (metadata?.deletionTimestamp && metadata.finalizers?.length) continue;
        try {
          await gatePass(() => objects.remove(spec.group, plural, object));
        } catch (error) {
          if (!(error instanceof StatusError) || error.code !== 404) throw error;
        }
      }
    };
    await Promise.all(Array.from({ length: parallelDeletes }, worker));
    return (await objects.listNow(spec.group, plural)).length;
  }
}
