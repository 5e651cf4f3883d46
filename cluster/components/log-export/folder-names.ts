import { statSync } from 'node:fs';
import { namesIn } from '../../state/folders/folder-content.ts';

/** A listing is cached only once the folder's mtime is this old, because two quick changes may get the same mtime. */
const settledMs = 1000;

/** Caches folder listings by mtime, because a node has many log folders and they rarely change. */
export class FolderNames {
  #known = new Map<string, { readonly names: readonly string[]; readonly mtimeMs: number }>();
  #used = new Set<string>();

  /** Returns no names if there is no such folder. */
  in(folder: string, nowMs: number): readonly string[] {
    const mtimeMs = statSync(folder, { throwIfNoEntry: false })?.mtimeMs;
    if (mtimeMs === undefined) return [];
    this.#used.add(folder);
    const known = this.#known.get(folder);
    if (known?.mtimeMs === mtimeMs) return known.names;
    const names = namesIn(folder);
    // `namesIn` also returns no names if the read has failed
    if (names.length > 0 && nowMs - mtimeMs > settledMs) this.#known.set(folder, { names, mtimeMs });
    return names;
  }

  /** Evicts the folders that were not listed since the last call. */
  forgetUnused(): void {
    this.#known = new Map([...this.#known].filter(([folder]) => this.#used.has(folder)));
    this.#used = new Set();
  }
}
