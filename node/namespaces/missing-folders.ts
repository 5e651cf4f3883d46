import {
  chmodSync,
  existsSync,
  mkdirSync,
  readdirSync,
  readlinkSync,
  realpathSync,
  symlinkSync,
  writeFileSync,
} from 'node:fs';
import { basename, dirname, join } from 'node:path';
import { shellQuote } from '../../base/text/shell-quote.ts';
import { isBelow, type MachineMount } from './machine-mounts.ts';

/** fstab(5) writes a space as \040. */
const escaped = (path: string): string =>
  path.replace(/[ \t\n\\#]/g, (sign) => `\\${sign.charCodeAt(0).toString(8).padStart(3, '0')}`);

/**
 * Creates a mount point in `copy` for each entry of `parent`, and returns the lines of an fstab that mount the entries
 * there.
 */
const mountPointsFor = (parent: string, copy: string): string[] =>
  readdirSync(parent, { withFileTypes: true }).flatMap((entry) => {
    const source = join(parent, entry.name);
    const place = join(copy, entry.name);
    if (entry.isSymbolicLink()) {
      symlinkSync(readlinkSync(source), place);
      return [];
    }
    if (entry.isDirectory()) mkdirSync(place, { recursive: true });
    else writeFileSync(place, '');
    return [`${escaped(source)} ${escaped(place)} none rbind,nofail\n`];
  });

/**
 * Returns mount commands that add those `wanted` folders that this machine lacks. Writes helper files to `folder`.
 * Run the commands from `folder` inside a mount namespace, so that the machine stays unchanged.
 *
 * Normally, an overlay mount on the parent adds the missing folder. But an overlay hides mounts below the parent, such
 * as Docker's in /var/lib, and the kernel refuses such an overlay in a user namespace. It also refuses an overlay of
 * two nested folders, as with `folder` in /opt. In both cases, we rebuild the parent from bind mounts of its entries.
 */
export function prepareMissingFolders(
  wanted: readonly string[],
  mounts: readonly MachineMount[],
  folder: string,
): string[] {
  const missing = wanted.filter((path) => !existsSync(path) && existsSync(dirname(path)));
  return [...new Set(missing.map(dirname))].flatMap((named, i) => {
    const parent = realpathSync(named);
    const name = `missing-${i}`;
    const copy = join(folder, name);
    const added = missing.filter((path) => dirname(path) === named).map((path) => join(copy, basename(path)));
    for (const path of [copy, ...added]) {
      mkdirSync(path);
      chmodSync(path, 0o755);
    }
    const quoted = shellQuote(parent);
    if (![realpathSync(copy), ...mounts.map(({ path }) => path)].some((path) => isBelow(path, parent))) {
      return [`mount -t overlay -o lowerdir=${name}:${quoted} overlay ${quoted}`];
    }
    writeFileSync(`${copy}.fstab`, mountPointsFor(parent, copy).join(''));
    return [`mount --all --fstab ${name}.fstab`, `mount --rbind ${name} ${quoted}`];
  });
}
