import { readFileSync, realpathSync } from 'node:fs';
import { nearestExisting } from '../../../base/files/nearest-existing.ts';
import { fault, type Finding } from '../../../base/system/finding.ts';
import { hasProc } from '../../../base/system/process-table.ts';
import { shellQuote } from '../../../base/text/shell-quote.ts';
import { imagesFolderFault } from '../../../node/images/images-folder.ts';
import { isAtOrBelow, mountsIn } from '../../../node/namespaces/machine-mounts.ts';

/** Nodes run programs from the data folder. `mountinfo` is the text of /proc/self/mountinfo. */
export function noexecFault(dataDir: string, mountinfo: string): Finding | undefined {
  const folder = realpathSync(nearestExisting(dataDir));
  const mount = mountsIn(mountinfo)
    .filter(({ path }) => isAtOrBelow(folder, path))
    .toSorted((a, b) => a.path.length - b.path.length)
    .at(-1);
  if (mount?.options.split(',').includes('noexec') !== true) return undefined;
  return fault(
    'runtime',
    `no container can start, because the cluster's data is in ${mount.path}, which is mounted noexec`,
    `Run \`sudo mount -o remount,exec ${shellQuote(mount.path)}\`, or choose a folder on another file system with --data-dir`,
  );
}

/** Checks the folders that nodes with real containers need. The trial node does not use them. */
export const nodeFolderFaults = (dataDir: string): Finding[] =>
  [noexecFault(dataDir, hasProc ? readFileSync('/proc/self/mountinfo', 'utf8') : ''), imagesFolderFault()].filter(
    (finding) => finding !== undefined,
  );
