import { resolve } from 'node:path';
import { inspect } from 'node:util';
import { sleep, systemClock } from '../../base/clock.ts';
import { messageOf } from '../../base/message-of.ts';
import { checkOptions } from './check-options.ts';
import { checkCondition, missing } from './condition.ts';
import type { ObjectCalls, ObjectRequest, ObservedState } from './messages.ts';
import type {
  Condition,
  Fetched,
  KubernetesObject,
  ListOptions,
  ObjectHelpers,
  Target,
  TargetOptions,
  Truthy,
  WaitOptions,
} from './types.ts';

const timeoutMsDefault = 30_000;
/** A condition is rechecked this often even if the object is unchanged, because it may read other state. */
const recheckMs = 500;
const pollMs = 50;
/** How long a user's function may run past the deadline, so that the last check can still give its result. */
const overrunMsMax = 2000;

/** Accepts a number, or a numeric string from a JavaScript caller. With '30s' or NaN, a wait would never end. */
function deadlineAfter(timeoutMs: unknown): number {
  if (!Number.isNaN(Number(timeoutMs))) return systemClock.monotonicMs() + Number(timeoutMs);
  throw new TypeError(`timeoutMs must be a number of milliseconds, such as 60_000, not ${inspect(timeoutMs)}`);
}

/** Rejects if a user's function is still running well after the deadline. */
function inTime<T>(result: T | Promise<T>, deadline: number): Promise<T> {
  return new Promise<T>((fulfill, reject) => {
    const leftMs = Math.max(0, deadline - systemClock.monotonicMs()) + overrunMsMax;
    const cancel = systemClock.after(leftMs, () => reject(new Error('the function has not returned')));
    void Promise.resolve(result).then(fulfill, reject).finally(cancel);
  });
}

/** Keeps only the fields that identify an object. Functions and proxies cannot be sent to the cluster's process. */
const named = (target: Target): Target => {
  if (typeof target === 'string') return target;
  const { apiVersion, kind, metadata } = target as KubernetesObject;
  return { apiVersion, kind, metadata: { name: metadata?.name, namespace: metadata?.namespace } };
};

const titleOf = (target: Target): string => {
  if (typeof target === 'string') return target;
  const { kind, metadata } = target as KubernetesObject;
  return `${kind} ${metadata?.name}`;
};

const waitOptions = ['timeoutMs', 'namespace'];

function namespaceIn(call: string, options: TargetOptions): string | undefined {
  checkOptions(call, options, ['namespace']);
  return options.namespace;
}

const nothing = (): string => '';

/** Describes why an object is not gone yet; undefined if it is gone. */
function presence({ object, version, absence }: ObservedState): string | undefined {
  if (object === undefined) return version === 'absent' ? undefined : absence;
  const { deletionTimestamp, finalizers = [] } = object.metadata ?? {};
  if (deletionTimestamp === undefined) return 'it exists, and nothing has deleted it';
  if (finalizers.length === 0) return `its deletion began at ${deletionTimestamp}`;
  return `its deletion began at ${deletionTimestamp}, but it still has the finalizers ${finalizers.join(', ')}`;
}

const withDetails = (text: string, details: string): Error =>
  new Error(details === '' ? text : `${text}\n\n${details}`);

/**
 * The object helpers of a running cluster. They send their calls to the cluster's process through `ask`.
 * Conditions are evaluated in the test's process, because they can be functions.
 */
export class TestKit implements ObjectHelpers {
  readonly #ask: (request: ObjectRequest) => Promise<unknown>;

  constructor(ask: (request: ObjectRequest) => Promise<unknown>) {
    this.#ask = ask;
  }

  get<T = KubernetesObject>(target: Target, options: TargetOptions = {}): Promise<Fetched<T>> {
    return this.#call('get', named(target), namespaceIn('get', options)) as Promise<Fetched<T>>;
  }

  list<T = KubernetesObject>(resource: string, options: ListOptions = {}): Promise<Fetched<T>[]> {
    checkOptions('list', options, ['namespace', 'labelSelector', 'fieldSelector']);
    return this.#call('list', resource, options) as Promise<Fetched<T>[]>;
  }

  patch<T = KubernetesObject>(target: Target, change: object, options: TargetOptions = {}): Promise<Fetched<T>> {
    return this.#call('patch', named(target), change, namespaceIn('patch', options)) as Promise<Fetched<T>>;
  }

  setStatus<T = KubernetesObject>(target: Target, status: object, options: TargetOptions = {}): Promise<Fetched<T>> {
    return this.#call('setStatus', named(target), status, namespaceIn('setStatus', options)) as Promise<Fetched<T>>;
  }

  async delete(target: Target, options: TargetOptions = {}): Promise<void> {
    await this.#call('delete', named(target), namespaceIn('delete', options));
  }

  async waitFor<T = KubernetesObject>(
    target: Target,
    condition: Condition<Fetched<T>>,
    options: WaitOptions = {},
  ): Promise<Fetched<T>> {
    checkOptions('waitFor', options, waitOptions);
    checkCondition(condition);
    const judge = async ({ object, absence }: ObservedState): Promise<string | undefined> =>
      object === undefined ? absence : missing(object, condition);
    const { seen, why } = await this.#follow(target, options, judge);
    if (why === undefined) return seen.object as Fetched<T>;
    throw await this.#timeoutError(target, options, why);
  }

  async waitUntilGone(target: Target, options: WaitOptions = {}): Promise<void> {
    checkOptions('waitUntilGone', options, waitOptions);
    const judge = (sighting: ObservedState): Promise<string | undefined> => Promise.resolve(presence(sighting));
    const { why } = await this.#follow(target, options, judge);
    if (why !== undefined) throw await this.#timeoutError(target, options, why);
  }

  async record(file: string): Promise<void> {
    await this.#call('record', resolve(file));
  }

  async waitUntil<T>(check: () => T | Promise<T>, options: Pick<WaitOptions, 'timeoutMs'> = {}): Promise<Truthy<T>> {
    checkOptions('waitUntil', options, ['timeoutMs']);
    const { timeoutMs = timeoutMsDefault } = options;
    const deadline = deadlineAfter(timeoutMs);
    for (;;) {
      let why = `this is not true: ${check.toString()}`;
      try {
        const value = await inTime(check(), deadline);
        if (value) return value as Truthy<T>;
      } catch (error) {
        why = messageOf(error);
      }
      if (systemClock.monotonicMs() >= deadline) {
        throw withDetails(`not fulfilled within ${timeoutMs} ms: ${why}`, await this.#call('warnings').catch(nothing));
      }
      await sleep(pollMs);
    }
  }

  /** Checks each state of the object until one matches (`why` is undefined) or the timeout expires. */
  async #follow(
    target: Target,
    { namespace, timeoutMs = timeoutMsDefault }: WaitOptions,
    judge: (seen: ObservedState) => Promise<string | undefined>,
  ): Promise<{ seen: ObservedState; why: string | undefined }> {
    const deadline = deadlineAfter(timeoutMs);
    const object = named(target);
    let seen = await this.#call('observe', object, namespace, '', 0);
    for (;;) {
      const why = await inTime(judge(seen), deadline).catch(messageOf);
      const leftMs = deadline - systemClock.monotonicMs();
      if (why === undefined || leftMs <= 0) return { seen, why };
      seen = await this.#call('observe', object, namespace, seen.version, Math.min(leftMs, recheckMs));
    }
  }

  async #timeoutError(target: Target, options: WaitOptions, why: string): Promise<Error> {
    const { namespace, timeoutMs = timeoutMsDefault } = options;
    const details = await this.#call('explain', named(target), namespace).catch(nothing);
    const reason = why.includes('\n') ? `\n${why}` : ` ${why}`;
    return withDetails(`${titleOf(target)} is not as expected after ${timeoutMs} ms:${reason}`, details);
  }

  async #call<K extends keyof ObjectCalls>(
    call: K,
    ...args: Parameters<ObjectCalls[K]>
  ): Promise<Awaited<ReturnType<ObjectCalls[K]>>> {
    return (await this.#ask({ call, args })) as Awaited<ReturnType<ObjectCalls[K]>>;
  }
}
