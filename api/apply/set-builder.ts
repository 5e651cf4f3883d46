import { isEmptySet, self, type FieldSet, type GrowingFieldSet } from './field-set.ts';
import type { PathElement } from './path-element.ts';

/**
 * Builds a field set (a tree of paths) during a walk over an object. It remembers the tree nodes along the current
 * path, so adding that path needs no traversal from the root.
 */
export class SetBuilder {
  readonly #root: GrowingFieldSet = {};
  /** the existing nodes along the current path */
  readonly #nodes: GrowingFieldSet[] = [this.#root];

  /** Call it when the walk leaves the path element at `depth`, where the first element has depth 1. */
  leave(depth: number): void {
    while (this.#nodes.length > depth) this.#nodes.pop(); // setting `length` is several times slower
  }

  /** Adds the path that consists of the first `depth` elements of `path`. */
  add(path: readonly PathElement[], depth: number): void {
    if (depth === 0) return;
    for (let d = this.#nodes.length; d <= depth; d++) {
      const parent = this.#nodes[d - 1] as GrowingFieldSet;
      const element = path[d - 1] as PathElement;
      const known = Object.hasOwn(parent, element) ? parent[element] : undefined;
      if (known === undefined) {
        const made: GrowingFieldSet = {};
        parent[element] = made;
        this.#nodes.push(made);
      } else {
        // a leaf is about to get children: add a "." entry, so that its own path stays in the set
        if (d < depth && isEmptySet(known)) known[self] = {};
        this.#nodes.push(known);
      }
    }
    const node = this.#nodes[depth] as GrowingFieldSet;
    this.leave(depth); // if a later `add` gives this node a child, the loop above must see the node again to mark it
    if (!isEmptySet(node) && !Object.hasOwn(node, self)) node[self] = {};
  }

  get set(): FieldSet {
    return this.#root;
  }
}
