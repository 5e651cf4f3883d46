import { existsSync } from 'node:fs';
import { join } from 'node:path';
import { UserError } from '../../../base/user-error.ts';
import { linkFileOf } from '../config/machine-table.ts';

/**
 * `kuorum join` writes this file before its `admit` request, so if it exists, the cluster may already know this
 * machine's key. It contains the hash of the token that was used.
 */
export const askedFileOf = (dataDir: string): string => linkFileOf(dataDir, 'asked');

/** True if a join has received the other cluster's keys, but has neither saved its state nor started a component. */
export const hasUnfinishedJoin = (dataDir: string): boolean =>
  [askedFileOf(dataDir), join(dataDir, 'pki')].every((path) => existsSync(path)) &&
  !['cluster.json', 'logs'].some((name) => existsSync(join(dataDir, name)));

/** Keeps a new cluster from using the keys of the cluster that this folder was about to join. */
export function refuseUnfinishedJoin(dataDir: string): void {
  if (!hasUnfinishedJoin(dataDir)) return;
  throw new UserError(
    `${dataDir} has the files of an interrupted \`kuorum join\`. Repeat that command, or delete them with \`kuorum reset\``,
  );
}
