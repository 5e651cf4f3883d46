import { deepEqual } from '../../api/meta/deep-equal.ts';
import type { KubeObject } from '../../api/meta/kube-object.ts';

/**
 * If policies or webhooks have changed an object, mutating admission runs once more.
 * In that second round, a policy or webhook runs only if its `reinvocationPolicy` is `IfNeeded` and the object changed
 * after its first run.
 */
export class Reinvocation {
  #again = false;
  #wanted = false;
  /** each plugin's `IfNeeded` policies or webhooks that have run; a later change of the object moves them to `#due` */
  readonly #invoked = new Map<string, Set<string>>();
  readonly #due = new Set<string>();
  readonly #outputs = new Map<string, unknown>();

  /** Begins the second round if one is needed and has not run yet. Returns true if it began. */
  beginsAgain(): boolean {
    if (!this.#wanted || this.#again) return false;
    this.#again = true;
    return true;
  }

  get round(): number {
    return this.#again ? 1 : 0;
  }

  begins(plugin: string, object: KubeObject | undefined): void {
    if (this.#again && !deepEqual(this.#outputs.get(plugin), object)) this.#require(plugin);
  }

  ends(plugin: string, object: KubeObject | undefined): void {
    this.#outputs.set(plugin, structuredClone(object));
  }

  /** Returns true in the second round for a policy or webhook that need not run again. */
  skips(key: string): boolean {
    return this.#again && !this.#due.has(key);
  }

  changed(plugin: string): void {
    this.#require(plugin);
    this.#wanted = true;
  }

  mayRunAgain(plugin: string, key: string): void {
    this.#invoked.getOrInsertComputed(plugin, () => new Set()).add(key);
  }

  #require(plugin: string): void {
    for (const key of this.#invoked.get(plugin) ?? []) this.#due.add(key);
    this.#invoked.delete(plugin);
  }
}
