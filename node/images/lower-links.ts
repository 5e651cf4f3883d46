/**
 * A layer may have a hard link to a file of a lower layer. Images that share this layer may have different layers below
 * it, so the link cannot be stored in the layer itself. Instead, its layer.json lists the link. For each distinct stack
 * of lower layers, a small extra layer (`copies`) on top of this layer holds a copy of the file:
 *
 *     copies   bin/ls          named by the ids of all layers below it
 *     upper    (bin/ls → bin/busybox in layer.json)
 *     lower    bin/busybox
 */
import type { Stats } from 'node:fs';
import { chmod, lstat, mkdir, readlink } from 'node:fs/promises';
import { join } from 'node:path';
import { runCommand } from '../namespaces/as-root-of-user.ts';
import { digestOf } from './digest.ts';
import { ImageError } from './image-error.ts';
import { linksMax, parentsOf, type LayerRules, type LowerLink } from './layer-entries.ts';

/** Returns, for each layer, the id that a `copies` layer above it would have, whether or not it needs one. */
export function copiesIdsOf(diffIds: readonly string[]): string[] {
  let below = '';
  return diffIds.map((diffId) => (below = digestOf(Buffer.from(`copies ${below} ${diffId}`))));
}

interface Found {
  readonly path: string;
  readonly stats: Stats;
}

/**
 * Returns the uppermost entry at a path. If that is a folder, also returns the lower folders that overlayfs merges with
 * it. `layers` is ordered from the top down.
 */
async function entriesAt(path: string, layers: readonly string[]): Promise<(Found & { layer: string })[]> {
  const found = [];
  for (const layer of layers) {
    const stats = await lstat(join(layer, path)).catch(() => undefined);
    if (stats === undefined) continue;
    if (stats.isDirectory() || found.length === 0) found.push({ layer, path: join(layer, path), stats });
    if (!stats.isDirectory()) break;
  }
  return found;
}

/**
 * Finds the file at `original`. Symlinks among its parent folders resolve with the image as the root, so the result
 * never lies outside the layers.
 */
async function findInLayers(original: string, layers: readonly string[]): Promise<Found | undefined> {
  let parts = original.split('/');
  let candidates = layers;
  for (let links = 0, depth = 1; links <= linksMax;) {
    const folder = parts.slice(0, depth - 1).join('/');
    const entries = await entriesAt(parts.slice(0, depth).join('/'), candidates);
    const [top] = entries;
    if (top === undefined || depth === parts.length) return top;
    if (top.stats.isDirectory()) {
      candidates = entries.map(({ layer }) => layer);
      depth++;
      continue;
    }
    if (!top.stats.isSymbolicLink()) return undefined;
    const target = await readlink(top.path);
    parts = join('/', target.startsWith('/') ? '' : folder, target, ...parts.slice(depth))
      .slice(1)
      .split('/');
    candidates = layers;
    depth = 1;
    links++;
  }
  return undefined;
}

/**
 * Copies the target of each hard link to the link's path in the empty `folder`. The targets are looked up in `lower`:
 * the folders of the lower layers, from the bottom up.
 */
export async function copyOriginals(
  links: readonly LowerLink[],
  lower: readonly string[],
  folder: string,
  { asRoot = (words) => words, unpackedBytesMax }: LayerRules,
): Promise<{ readonly sizeBytes: number; readonly undeclared: readonly string[] }> {
  const undeclared = [...new Set(links.flatMap(({ path }) => parentsOf(path)))];
  for (const parent of undeclared) {
    await mkdir(join(folder, parent));
    await chmod(join(folder, parent), 0o755);
  }
  const copies = new Map<string, string>();
  let sizeBytes = 0;
  for (const { path, original } of links) {
    const found = await findInLayers(original, lower.toReversed());
    if (found === undefined || !(found.stats.isFile() || found.stats.isSymbolicLink()))
      throw new ImageError('invalid', `${path} is a hard link to ${original}, which is not a file of the image`);
    const copy = copies.get(found.path);
    if (copy === undefined) sizeBytes += found.stats.size;
    if (sizeBytes > unpackedBytesMax)
      throw new ImageError('too-large', `the layer unpacks to more than ${unpackedBytesMax} bytes (at ${path})`);
    const command = copy === undefined ? ['cp', '-a', '--', found.path] : ['ln', '-P', '--', copy];
    await runCommand(asRoot([...command, join(folder, path)]));
    copies.set(found.path, copy ?? join(folder, path));
  }
  return { sizeBytes, undeclared };
}
