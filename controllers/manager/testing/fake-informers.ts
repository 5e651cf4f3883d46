import { InformerFactory, type InformerOptions } from '../../../client/informer.ts';
import { ObjectCache } from '../../../client/lister.ts';
import { keyOf } from '../../../client/types.ts';
import type { Informer, InformerHandlers, KubeClient, KubeObject, ResourceRef } from '../../../client/types.ts';

class FakeInformer implements Informer<KubeObject> {
  readonly lister = new ObjectCache<KubeObject>();
  readonly handlers: InformerHandlers<KubeObject>[] = [];
  readonly ref: ResourceRef;
  readonly isWatching = true;

  constructor(ref: ResourceRef) {
    this.ref = ref;
  }

  addHandlers(handlers: InformerHandlers<KubeObject>): void {
    this.handlers.push(handlers);
  }

  addIndex(name: string, valuesOf: (object: KubeObject) => string[]): void {
    this.lister.addIndex(name, valuesOf);
  }

  start(): void {}
  async synced(): Promise<void> {}
  async stop(): Promise<void> {}
}

/** Informers whose events a test triggers itself, synchronously and one at a time. */
export class FakeInformers extends InformerFactory {
  readonly #informers = new Map<string, FakeInformer>();

  constructor() {
    super({} as KubeClient);
  }

  override informer<T extends KubeObject>(ref: ResourceRef<T> | ResourceRef, _?: InformerOptions<T>): Informer<T> {
    const id = `${ref.resource}.${ref.group}`;
    const informer = this.#informers.getOrInsertComputed(id, () => new FakeInformer(ref));
    return informer as unknown as Informer<T>;
  }

  /** Adds or updates an object. */
  set<T extends KubeObject>(ref: ResourceRef<T>, object: T): void {
    const { lister, handlers } = this.informer(ref) as unknown as FakeInformer;
    const before = lister.set(object);
    for (const handler of handlers) {
      if (before) handler.updated?.(before, object);
      else handler.added?.(object);
    }
  }

  delete<T extends KubeObject>(ref: ResourceRef<T>, object: T): void {
    const { lister, handlers } = this.informer(ref) as unknown as FakeInformer;
    lister.delete(keyOf(object));
    for (const handler of handlers) handler.deleted?.(object);
  }
}
