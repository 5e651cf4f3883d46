import type { ObjectLink } from '../model/object.ts';

type Name = Omit<ObjectLink, 'uid'>;

/** Finds objects by kind and name. If a name is reused after a deletion, it has several objects, the newest first. */
export class NameIndex<T extends { readonly link: Name; readonly isDeleted: boolean }> {
  /** by kind, then namespace, then name */
  readonly #byKind = new Map<string, Map<string, Map<string, readonly T[]>>>();

  named(link: Name): readonly T[] {
    return this.#byKind.get(link.kind)?.get(link.namespace)?.get(link.name) ?? [];
  }

  /** Yields one list for each name. `namespace` is '' for all. */
  *ofKind(kind: string, namespace = ''): Iterable<readonly T[]> {
    const namespaces = this.#byKind.get(kind);
    if (namespace !== '') yield* namespaces?.get(namespace)?.values() ?? [];
    else for (const names of namespaces?.values() ?? []) yield* names.values();
  }

  add(object: T): void {
    const others = this.#othersOf(object);
    this.#set(object.link, object.isDeleted ? others.concat(object) : [object].concat(others));
  }

  delete(object: T): void {
    this.#set(object.link, this.#othersOf(object));
  }

  #othersOf(object: T): T[] {
    return this.named(object.link).filter((other) => other !== object);
  }

  #set({ kind, namespace, name }: Name, objects: readonly T[]): void {
    const namespaces = this.#byKind.get(kind) ?? new Map<string, Map<string, readonly T[]>>();
    const names = namespaces.get(namespace) ?? new Map<string, readonly T[]>();
    if (objects.length === 0) names.delete(name);
    else names.set(name, objects);
    if (names.size === 0) namespaces.delete(namespace);
    else this.#byKind.set(kind, namespaces.set(namespace, names));
  }
}
