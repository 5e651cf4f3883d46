import type { LabelMatcher } from '../../api/meta/labels.ts';
import { controllerOf, type Informer, type KubeObject } from '../../client/types.ts';

/** Finds an object's owner, or the owners that could adopt it, among the objects of one kind. */
export class Owners<O extends KubeObject> {
  readonly #informer: Informer<O>;
  readonly #matcherOf: ((owner: O) => LabelMatcher) | undefined;

  /** `matcherOf` returns an owner's label selector. Without it, `concernedBy` finds no adopters for an orphan. */
  constructor(informer: Informer<O>, matcherOf?: (owner: O) => LabelMatcher) {
    this.#informer = informer;
    this.#matcherOf = matcherOf;
  }

  of(object: KubeObject): O | undefined {
    const reference = controllerOf(object);
    if (reference?.kind !== this.#informer.ref.kind) return undefined;
    const owner = this.#informer.lister.get(reference.name, object.metadata?.namespace);
    return owner?.metadata?.uid === reference.uid ? owner : undefined;
  }

  /**
   * Returns the owners to reconcile when an object is added or changed: its owner, its previous owner, and for an
   * orphan all owners that could adopt it.
   */
  concernedBy(object: KubeObject, before?: KubeObject): O[] {
    const owner = this.of(object);
    const previous = before && this.of(before);
    const owners = owner ? [owner] : controllerOf(object) ? [] : this.#adoptersOf(object);
    return previous && previous !== owner ? [previous, ...owners] : owners;
  }

  #adoptersOf({ metadata }: KubeObject): O[] {
    const matcherOf = this.#matcherOf;
    if (matcherOf === undefined) return [];
    return this.#informer.lister
      .list(metadata?.namespace)
      .filter((owner) => matcherOf(owner).matches(metadata?.labels));
  }
}
