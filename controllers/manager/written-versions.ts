import { versionOf } from '../../api/meta/kube-object.ts';
import { keyOf, type KubeObject } from '../../client/types.ts';

/** Remembers a controller's last write of each object, so that the controller does not act on a stale cached copy. */
export class WrittenVersions {
  readonly #versions = new Map<string, { readonly uid?: string; readonly version: number }>();

  wrote(object: KubeObject): void {
    this.#versions.set(keyOf(object), { uid: object.metadata?.uid, version: versionOf(object) });
  }

  /** True if the object is older than our last write. The informer will deliver the newer version. */
  isStale(object: KubeObject): boolean {
    const written = this.#versions.get(keyOf(object));
    return written !== undefined && written.uid === object.metadata?.uid && versionOf(object) < written.version;
  }

  forget(key: string): void {
    this.#versions.delete(key);
  }
}
