import type { ObjectLink } from '../model/object.ts';

type Name = Omit<ObjectLink, 'uid'>;
const keyOf = ({ namespace, name }: Name): string => `${namespace}/${name}`;

/** Finds objects by kind and name. If a name is reused after a deletion, it has several objects, the newest first. */
export class NameIndex<T extends { readonly link: Name; readonly isDeleted: boolean }> {
  readonly #byKind = new Map<string, Map<string, readonly T[]>>();

  named(link: Name): readonly T[] {
    return this.#byKind.get(link.kind)?.get(keyOf(link)) ?? [];
  }

  /** Returns one list for each name. */
  ofKind(kind: string): Iterable<readonly T[]> {
    return this.#byKind.get(kind)?.values() ?? [];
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

  #set(link: Name, objects: readonly T[]): void {
    const names = this.#byKind.get(link.kind) ?? new Map<string, readonly T[]>();
    if (objects.length === 0) names.delete(keyOf(link));
    else this.#byKind.set(link.kind, names.set(keyOf(link), objects));
  }
}
