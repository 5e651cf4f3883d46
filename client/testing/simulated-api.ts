import type { JsonObject } from '../../api/codec/body.ts';
import { patched } from '../../api/patch/apply-patch.ts';
import type { Random } from '../../base/random.ts';
import { TestClock } from '../../base/testing/test-clock.ts';
import { apiVersionOf } from '../resources.ts';
import { ApiError } from '../types.ts';
import type {
  DeleteOptions,
  KubeClient,
  KubeObject,
  ResourceClient,
  ResourceRef,
  WatchEvent,
  WatchOptions,
} from '../types.ts';
import { FakeStatus, FakeStore } from './fake-store.ts';

interface Watch {
  readonly ref: ResourceRef;
  /** events that the client has not received yet */
  readonly pending: WatchEvent<KubeObject>[];
  /** hands the client an event, or an error that ends the watch */
  send: (next: WatchEvent<KubeObject> | ApiError) => void;
}

const verbs = ['delete', 'get', 'list', 'patch', 'watch'];
const noPath = new ApiError(404, 'NotFound', 'the server could not find the requested resource');
const conflict = new ApiError(409, 'Conflict', 'the object has been modified');
const expired = new ApiError(410, 'Expired', 'too old resource version');
const refused = new ApiError(500, 'InternalError', 'the request has failed');
const lost = new ApiError(0, '', 'the response was lost');

const turn = (): Promise<void> => new Promise((resolve) => setImmediate(resolve));
const isSameResource = (a: ResourceRef, b: ResourceRef): boolean => a.group === b.group && a.resource === b.resource;

function apiErrorOf(error: unknown): ApiError {
  if (error instanceof ApiError) return error;
  // only a JSON patch whose test fails throws something else
  if (!(error instanceof FakeStatus)) return new ApiError(422, 'Invalid', String(error));
  return new ApiError(error.code, error.reason, error.message, { details: error.details });
}

/**
 * An API server, its client and a clock in memory, for seeded tests of controllers. Requests, responses and watch
 * events wait until `step` picks them, so the seed decides their order. Until `settle`, requests fail, responses are
 * slow or lost, and watches lag or expire.
 */
export class SimulatedApi {
  readonly store = new FakeStore();
  readonly clock = new TestClock();
  readonly client: KubeClient;
  /** the served version of each resource. All versions of a resource have the same objects */
  served: readonly ResourceRef[];
  /** called when the client has changed or deleted an object */
  onWrite: (before: KubeObject, after: KubeObject | undefined) => void = () => {};
  readonly #stored: readonly ResourceRef[];
  readonly #random: Random;
  /** requests and responses in transit */
  readonly #messages: (() => void)[] = [];
  readonly #watches = new Set<Watch>();
  /** the names of the resources whose watches get no events */
  readonly #lagging = new Set<string>();
  #hasFaults = true;
  #uids = 0;

  constructor(refs: readonly ResourceRef[], random: Random) {
    this.served = refs;
    this.#stored = refs;
    this.#random = random;
    this.client = {
      resource: <T extends KubeObject>(ref: ResourceRef) => this.#resource(ref) as unknown as ResourceClient<T>,
      request: <R>(_: string, path: string) => this.#request(() => this.#discovery(path) as R),
      close: async () => {},
    };
  }

  pick<T>(items: readonly T[]): T | undefined {
    return items[this.#random.below(items.length)];
  }

  /** Stores a new object with a uid that depends only on the seed. Namespaced objects are in `default`. */
  create(ref: ResourceRef, object: KubeObject & Record<string, unknown>): KubeObject {
    const uid = `uid-${++this.#uids}`;
    const name = object.metadata?.name ?? `${object.metadata?.generateName}${uid}`;
    const metadata = { ...object.metadata, name, uid };
    return this.store.create(ref, ref.namespaced ? 'default' : '', { ...object, metadata });
  }

  /** Delivers one message or event, or advances the clock. May start or end a fault of a `watched` resource. */
  async step(watched: readonly ResourceRef[]): Promise<void> {
    const ref = this.pick(watched);
    const dice = this.#random.below(100);
    if (ref && dice < 3 && !this.#lagging.delete(ref.resource)) this.#lagging.add(ref.resource);
    if (ref && dice === 3) for (const watch of this.#watches) if (isSameResource(watch.ref, ref)) watch.send(expired);
    if (dice >= 97 || !this.#deliver()) this.clock.advance(this.#random.below(200));
    await turn();
  }

  /** Ends the faults, and runs for `seconds` on the clock. `act` plays the other components, once a second. */
  async settle(seconds: number, act: () => void = () => {}): Promise<void> {
    this.#hasFaults = false;
    this.#lagging.clear();
    for (let second = 0; second < seconds; second++) {
      act();
      this.clock.advance(1000);
      do await turn();
      while (this.#deliver());
    }
  }

  #deliver(): boolean {
    const ready = [...this.#watches].filter(
      ({ ref, pending }) => !this.#isServed(ref) || (pending.length > 0 && !this.#lagging.has(ref.resource)),
    );
    const count = ready.length + this.#messages.length;
    if (count === 0) return false;
    const index = this.#random.below(count);
    const watch = ready[index];
    if (watch) watch.send((this.#isServed(watch.ref) && watch.pending.shift()) || noPath);
    else this.#messages.splice(index - ready.length, 1)[0]?.();
    return true;
  }

  #isServed(ref: ResourceRef): boolean {
    return this.served.some((each) => isSameResource(each, ref) && each.version === ref.version);
  }

  #storedAs(ref: ResourceRef): ResourceRef {
    const stored = this.#stored.find((each) => isSameResource(each, ref));
    if (!stored || !this.#isServed(ref)) throw noPath;
    return stored;
  }

  #request<R>(handle: () => R): Promise<R> {
    const isFault = (): boolean => this.#hasFaults && this.#random.below(12) === 0;
    const respond = (message: () => void): void => {
      if (isFault()) this.clock.after(this.#random.below(3000), () => this.#messages.push(message));
      else this.#messages.push(message);
    };
    return new Promise((resolve, reject) => {
      this.#messages.push(() => {
        try {
          if (isFault()) throw refused;
          const response = structuredClone(handle());
          if (isFault()) throw lost;
          respond(() => resolve(response));
        } catch (error) {
          respond(() => reject(apiErrorOf(error)));
        }
      });
    });
  }

  #discovery(path: string): object {
    const items = this.served
      .filter(({ group }) => (group === '') === (path === '/api'))
      .map(({ group, version, resource, kind, namespaced }) => {
        const entry = { resource, responseKind: { kind }, scope: namespaced ? 'Namespaced' : 'Cluster', verbs };
        return { metadata: { name: group }, versions: [{ version, resources: [entry] }] };
      });
    return { kind: 'APIGroupDiscoveryList', items };
  }

  #resource(ref: ResourceRef): object {
    const { store } = this;
    const namespace = ref.namespaced ? 'default' : '';
    const write = (name: string, expected: DeleteOptions['preconditions'], change: (stored: ResourceRef) => unknown) =>
      this.#request(() => {
        const stored = this.#storedAs(ref);
        const before = store.get(stored, namespace, name);
        for (const field of ['uid', 'resourceVersion'] as const)
          if (expected?.[field] !== undefined && expected[field] !== before.metadata?.[field]) throw conflict;
        const response = change(stored);
        this.onWrite(before, store.find(stored, namespace, name));
        return response;
      });
    const update = (subresource: string) => (object: KubeObject) => {
      const name = object.metadata?.name ?? '';
      return write(name, object.metadata, (stored) => store.update(stored, namespace, name, object, subresource));
    };
    return {
      ref,
      get: (name: string) => this.#request(() => store.get(this.#storedAs(ref), namespace, name)),
      list: () =>
        this.#request(() => ({
          metadata: { resourceVersion: String(store.revision) },
          items: store.list(this.#storedAs(ref)).map((item) => ({ ...item, apiVersion: apiVersionOf(ref) })),
        })),
      watch: (options: WatchOptions) => this.#watch(ref, options),
      create: (object: KubeObject) => this.#request(() => this.create(this.#storedAs(ref), { ...object })),
      update: update(''),
      updateStatus: update('status'),
      patch: (name: string, type: 'json' | 'merge' | 'strategic', body: KubeObject) =>
        write(name, body.metadata, (stored) => {
          if (type !== 'json') return store.patch(stored, namespace, name, body, '', type);
          // merging the result drops its nulls, as an API server does
          const result = patched(type, store.get(stored, namespace, name) as JsonObject, body, stored);
          return store.patch(stored, namespace, name, result, '');
        }),
      delete: (name: string, _: string, options?: DeleteOptions) =>
        write(name, options?.preconditions, (stored) => store.delete(stored, namespace, name, options)),
      createSubresource: (name: string, _: 'binding', binding: KubeObject & { target: { name: string } }) =>
        write(name, binding.metadata, (stored) => {
          if ((store.get(stored, namespace, name) as { spec?: { nodeName?: string } }).spec?.nodeName) throw conflict;
          return store.patch(stored, namespace, name, { spec: { nodeName: binding.target.name } }, '');
        }),
    };
  }

  async *#watch(ref: ResourceRef, { resourceVersion, signal }: WatchOptions): AsyncGenerator<WatchEvent<KubeObject>> {
    const stored = this.#storedAs(ref);
    const watch: Watch = { ref, pending: [], send: () => {} };
    const cancel = this.store.watch(Number(resourceVersion), ({ type, object, ...event }) => {
      if (event.ref === stored) watch.pending.push({ type, object: structuredClone(object) });
    });
    signal?.addEventListener('abort', () => watch.send(lost));
    this.#watches.add(watch);
    try {
      for (;;) {
        if (signal?.aborted) return;
        const next = await new Promise<WatchEvent<KubeObject> | ApiError>((resolve) => (watch.send = resolve));
        if (next instanceof ApiError) throw next;
        yield next;
      }
    } finally {
      cancel();
      this.#watches.delete(watch);
    }
  }
}
