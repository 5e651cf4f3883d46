import { escapeValue } from '../../api/meta/fields.ts';
import { exactJson } from '../../api/meta/large-integer.ts';
import { sleep, systemClock } from '../../base/clock.ts';
import { messageOf } from '../../base/message-of.ts';
import { ifFound, isNotFound, isPathNotFound } from '../../client/api-errors.ts';
import { apiVersionOf } from '../../client/resources.ts';
import { ApiError, type KubeClient, type KubeObject, type ResourceRef } from '../../client/types.ts';
import { lacksStatus, statusAdvice } from '../apply-objects.ts';
import { explainObject, explainWarnings } from './explain.ts';
import { UnknownResourceError, findTarget, resourceNamed, type FoundTarget } from './find-target.ts';
import type { ObjectCalls, ObjectRequest, ObservedState } from './messages.ts';
import { saveRecording } from './save-recording.ts';
import type { ListOptions, Target } from './types.ts';

const retryMs = 50;
const pageItems = 500;

/** Adds `apiVersion` and `kind`, which list items lack. */
const typed = (object: KubeObject, ref: ResourceRef): KubeObject => ({
  apiVersion: apiVersionOf(ref),
  kind: ref.kind,
  ...object,
});

const sightingOf = (object: KubeObject): ObservedState => ({
  object,
  version: `${object.metadata?.uid} ${object.metadata?.resourceVersion}`,
});

const describe = ({ ref, name, namespace }: FoundTarget): string =>
  `${ref.kind} ${namespace === '' ? '' : `${namespace}/`}${name}`;

/** Reads and writes API objects on behalf of a test in another process. */
export class ObjectServer implements ObjectCalls {
  readonly #client: KubeClient;
  readonly #dataDir: string;
  readonly #warn: (text: string) => void;

  constructor(client: KubeClient, dataDir: string, warn: (text: string) => void) {
    this.#warn = warn;
    this.#client = client;
    this.#dataDir = dataDir;
  }

  async answer({ call, args }: ObjectRequest): Promise<unknown> {
    const perform = this[call] as (...args: unknown[]) => Promise<unknown>;
    const result = await perform.apply(this, [...args]);
    // integers above 2^53 are strings in memory (see large-integer.ts); tests get them as numbers
    return result === undefined ? undefined : JSON.parse(exactJson(result));
  }

  async get(target: Target, namespace?: string): Promise<KubeObject> {
    const { ref, name, namespace: targetNamespace } = await findTarget(this.#client, target, namespace);
    return typed(await this.#client.resource(ref).get(name, targetNamespace), ref);
  }

  async list(resource: string, options: ListOptions): Promise<KubeObject[]> {
    const ref = await resourceNamed(this.#client, resource);
    const found: KubeObject[] = [];
    let token: string | undefined;
    do {
      const page = await this.#client.resource(ref).list({ ...options, limit: pageItems, continue: token });
      found.push(...page.items.map((item) => typed(item, ref)));
      token = page.metadata.continue;
    } while (token);
    return found;
  }

  async patch(target: Target, change: object, namespace?: string): Promise<KubeObject> {
    const found = await findTarget(this.#client, target, namespace);
    const { ref, name, namespace: targetNamespace } = found;
    const type = Array.isArray(change) ? 'json' : 'merge';
    const stored = await this.#client.resource(ref).patch(name, type, change, targetNamespace);
    if (lacksStatus(stored, change)) this.#warn(`${describe(found)}: ${statusAdvice}`);
    return typed(stored, ref);
  }

  async setStatus(target: Target, status: object, namespace?: string): Promise<KubeObject> {
    const { ref, name, namespace: targetNamespace } = await findTarget(this.#client, target, namespace);
    const write = (subresource: string): Promise<KubeObject> =>
      this.#client.resource(ref).patch(name, 'merge', { status }, targetNamespace, subresource);
    // if a custom resource has no status subresource, patch the main resource instead
    return typed((await ifFound(write('status'))) ?? (await write('')), ref);
  }

  async delete(target: Target, namespace?: string): Promise<void> {
    const { ref, name, namespace: targetNamespace } = await findTarget(this.#client, target, namespace);
    try {
      await this.#client.resource(ref).delete(name, targetNamespace, { propagationPolicy: 'Background' });
    } catch (error) {
      if (!isNotFound(error) || isPathNotFound(error)) throw error;
    }
  }

  async observe(
    target: Target,
    namespace: string | undefined,
    known: string,
    withinMs: number,
  ): Promise<ObservedState> {
    const deadline = systemClock.monotonicMs() + withinMs;
    const left = (): number => deadline - systemClock.monotonicMs();
    for (;;) {
      const sighting = await this.#observeOnce(target, namespace, known, left);
      if (sighting.version !== known || left() <= 0) return sighting;
      await sleep(Math.max(0, Math.min(retryMs, left())));
    }
  }

  record(file: string): Promise<void> {
    return saveRecording(this.#dataDir, file);
  }

  warnings(): Promise<string> {
    return explainWarnings(this.#client, systemClock.nowMs());
  }

  async explain(target: Target, namespace?: string): Promise<string> {
    try {
      const found = await findTarget(this.#client, target, namespace);
      return await explainObject(this.#client, found, systemClock.nowMs());
    } catch (error) {
      if (error instanceof UnknownResourceError) return '';
      throw error;
    }
  }

  /** Reads the object with a list request. If its version still equals `known`, watches for its next change. */
  async #observeOnce(
    target: Target,
    namespace: string | undefined,
    known: string,
    left: () => number,
  ): Promise<ObservedState> {
    try {
      const found = await findTarget(this.#client, target, namespace);
      const gone: ObservedState = { version: 'absent', absence: `${describe(found)} does not exist` };
      const resource = this.#client.resource(found.ref);
      const only = { namespace: found.namespace, fieldSelector: `metadata.name=${escapeValue(found.name)}` };
      const { items, metadata } = await resource.list(only);
      const now = items[0] === undefined ? gone : sightingOf(typed(items[0], found.ref));
      if (now.version !== known || left() <= 0) return now;
      const signal = AbortSignal.timeout(Math.max(1, Math.ceil(left())));
      for await (const event of resource.watch({ ...only, resourceVersion: metadata.resourceVersion ?? '', signal })) {
        if (event.type === 'ERROR') break;
        if (event.type === 'DELETED') return gone;
        if (event.type !== 'BOOKMARK') return sightingOf(typed(event.object, found.ref));
      }
      return now;
    } catch (error) {
      return this.#absence(error);
    }
  }

  /**
   * Returns the state `unknown` for a temporary error, such as a resource that is not served yet or an API server that
   * is restarting. Rethrows other errors.
   */
  #absence(error: unknown): ObservedState {
    const isBusy = error instanceof ApiError && (error.code === 0 || error.code >= 500 || isPathNotFound(error));
    if (!isBusy && !(error instanceof UnknownResourceError)) throw error;
    return { version: 'unknown', absence: messageOf(error) };
  }
}
