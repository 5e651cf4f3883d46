import {
  chmodSync,
  existsSync,
  mkdirSync,
  readdirSync,
  readlinkSync,
  realpathSync,
  symlinkSync,
  writeFileSync,
  type Dirent,
} from 'node:fs';
import { basename, dirname, join } from 'node:path';
import { shellQuote } from '../../base/text/shell-quote.ts';
import { isBelow, type MachineMount } from './machine-mounts.ts';

/** fstab(5) writes a space as \040. */
const escaped = (path: string): string =>
  path.replace(/[ \t\n\\#]/g, (sign) => `\\${sign.charCodeAt(0).toString(8).padStart(3, '0')}`);

/** Creates a mount point or a symlink in `copy` for each entry. */
function copyEntries(entries: readonly Dirent[], copy: string): void {
  for (const entry of entries) {
    const place = join(copy, entry.name);
    if (entry.isSymbolicLink()) symlinkSync(readlinkSync(join(entry.parentPath, entry.name)), place);
    else if (entry.isDirectory()) mkdirSync(place, { recursive: true });
    else writeFileSync(place, '');
  }
}

/** Returns an fstab that mounts the entries on those of the same names in `view`. */
function fstabFor(entries: readonly Dirent[], view: string): string {
  const lineOf = ({ parentPath, name }: Dirent): string =>
    `${escaped(join(parentPath, name))} ${escaped(join(view, name))} none rbind,nofail\n`;
  return entries.map(lineOf).join('');
}

/**
 * Returns mount commands that add those `wanted` folders that this machine lacks. Writes helper files to `folder`.
 * Run the commands from `folder` inside a mount namespace, so that the machine stays unchanged.
 *
 * Normally, an overlay mount on the parent adds the missing folder. An overlay may keep showing a file that the machine
 * has replaced, so the parent's subfolders are bind-mounted on top of it.
 *
 * The kernel refuses an overlay in a user namespace if there are mounts below the parent, such as Docker's in /var/lib.
 * It also refuses an overlay of two nested folders, as with `folder` in /opt. In both cases, we rebuild the parent from
 * bind mounts alone.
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
    const entries = readdirSync(parent, { withFileTypes: true });
    const hasOverlay = ![realpathSync(copy), ...mounts.map(({ path }) => path)].some((path) => isBelow(path, parent));
    if (!hasOverlay) copyEntries(entries, copy);
    const bound = entries.filter((entry) => (hasOverlay ? entry.isDirectory() : !entry.isSymbolicLink()));
    writeFileSync(`${copy}.fstab`, fstabFor(bound, copy));
    return [
      ...(hasOverlay ? [`mount -t overlay -o lowerdir=${name}:${quoted} overlay ${name}`] : []),
      `mount --all --fstab ${name}.fstab`,
      `mount --rbind ${name} ${quoted}`,
    ];
  });
}
