import type { Random } from '../../base/random.ts';
import { pause } from '../waits.ts';
import type { KubeWrite } from './kube-history.ts';
import { collection, configMap, outcomeOf, viewOf, type ConfigMapView, type KubeRecorder } from './kube-recorder.ts';
import { RestClient } from '../../client/rest-client.ts';

export interface KubeLoadContext {
  readonly recorder: KubeRecorder;
  readonly kubeconfig: string;
  readonly random: Random;
  /** the mean pause between two calls of a client */
  readonly periodMs: number;
  /** aborts when the clients must stop */
  readonly stopping: AbortSignal;
  /** all object names that the writers have used so far */
  readonly names: Set<string>;
}

const objectsPerWriter = 4;

interface Owned {
  readonly name: string;
  number: number;
  /** the current object; null if it does not exist; undefined if unknown, so that the client must read it first */
  view: ConfigMapView | null | undefined;
}

/** Creates, updates and deletes its own objects. Each update or delete is conditional on the last seen version. */
export class ObjectWriter {
  readonly #context: KubeLoadContext;
  readonly #rest: RestClient;
  readonly #writer: number;
  readonly #objects: Owned[] = [];
  #names = 0;

  constructor(context: KubeLoadContext, writer: number) {
    this.#context = context;
    this.#writer = writer;
    this.#rest = RestClient.of(context.kubeconfig);
    for (let i = 0; i < objectsPerWriter; i++) this.#objects.push(this.#newObject());
  }

  async run(): Promise<void> {
    const { random, periodMs, stopping } = this.#context;
    while (!stopping.aborted) {
      const index = random.below(this.#objects.length);
      await this.#step(index);
      await pause(periodMs * 2 * random.next(), stopping);
    }
    await this.#rest.close();
  }

  #newObject(): Owned {
    const name = `w${this.#writer}-${++this.#names}`;
    this.#context.names.add(name);
    return { name, number: 0, view: null };
  }

  async #step(index: number): Promise<void> {
    const object = this.#objects[index]!;
    const { recorder, random } = this.#context;
    if (object.view === undefined) {
      object.view = await recorder.get(this.#rest, object.name);
      return;
    }
    const { view } = object;
    if (view === null) await this.#create(object, index);
    else if (random.below(6) === 0) await this.#delete(object, view);
    else if (random.below(3) === 0) await recorder.get(this.#rest, object.name);
    else await this.#update(object, view);
  }

  async #create(object: Owned, index: number): Promise<void> {
    const number = ++object.number;
    const made = await this.#write(object, 'create', number, 'POST', collection, configMap(object.name, number));
    // a create without a response may still be applied after a later deletion, so switch to a new name
    if (made.outcome === 'unknown') this.#objects[index] = this.#newObject();
  }

  async #update(object: Owned, view: ConfigMapView): Promise<void> {
    const number = ++object.number;
    const body = configMap(object.name, number, view.resourceVersion);
    await this.#write(object, 'update', number, 'PUT', `${collection}/${object.name}`, body);
  }

  async #delete(object: Owned, { uid, resourceVersion }: ConfigMapView): Promise<void> {
    const preconditions = { uid, resourceVersion: String(resourceVersion) };
    const body = { kind: 'DeleteOptions', apiVersion: 'v1', preconditions };
    await this.#write(object, 'delete', ++object.number, 'DELETE', `${collection}/${object.name}`, body);
  }

  async #write(
    object: Owned,
    kind: KubeWrite['kind'],
    number: number,
    method: 'POST' | 'PUT' | 'DELETE',
    path: string,
    body: object,
  ): Promise<KubeWrite> {
    const { recorder } = this.#context;
    const startMs = recorder.activity.nowMs();
    const answer = await recorder.ask(this.#rest, method, path, body);
    const outcome = outcomeOf(answer);
    const view = outcome === 'ok' && kind !== 'delete' ? viewOf(answer?.json) : undefined;
    const write: KubeWrite = {
      object: object.name,
      number,
      kind,
      startMs,
      outcome,
      ...(outcome === 'unknown' ? {} : { endMs: recorder.activity.nowMs() }),
      ...(view && { resourceVersion: view.resourceVersion }),
    };
    recorder.writes.push(write);
    if (outcome !== 'ok') object.view = undefined;
    else object.view = view ?? null;
    return write;
  }
}

/** Increments shared counters. Each write is conditional on the version of the preceding read. */
export async function incrementCounters(context: KubeLoadContext, counters: readonly string[]): Promise<void> {
  const { kubeconfig, random, periodMs, recorder, stopping } = context;
  const rest = RestClient.of(kubeconfig);
  while (!stopping.aborted) {
    const counter = counters[random.below(counters.length)]!;
    const path = `${collection}/${counter}`;
    const read = await recorder.ask(rest, 'GET', path);
    if (read?.status === 200) {
      const { number, resourceVersion } = viewOf(read.json);
      const to = number + 1;
      const answer = await recorder.ask(rest, 'PUT', path, configMap(counter, to, resourceVersion));
      recorder.increments.push({ counter, to, outcome: outcomeOf(answer) });
    }
    await pause(periodMs * 2 * random.next(), stopping);
  }
  await rest.close();
}

/** Lists all objects from time to time. */
export async function listObjects({ kubeconfig, recorder, names, periodMs, stopping }: KubeLoadContext): Promise<void> {
  const rest = RestClient.of(kubeconfig);
  while (!stopping.aborted) {
    // record only the objects with the newest names, because most older ones no longer change
    await recorder.list(rest, [...names].slice(-3 * objectsPerWriter));
    await pause(periodMs * 8, stopping);
  }
  await rest.close();
}
