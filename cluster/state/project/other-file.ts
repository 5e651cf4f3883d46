import { realpathSync } from 'node:fs';
import { resolve } from 'node:path';
import { isSameFile } from '../../../base/files/same-file.ts';
import { shellQuote } from '../../../base/text/shell-quote.ts';
import { UserError } from '../../../base/user-error.ts';
import type { ClusterConfig } from '../config/config-schema.ts';
import { homePath } from '../config/home-path.ts';
import type { ClusterPlace, FoundFolder } from './find-folder.ts';
import { originOf } from './origin.ts';

/**
 * Throws if `-f` names a file that describes another cluster than `existing`. By default, all files of a folder lead to
 * one cluster, so a command that destroys data would otherwise hit the wrong one.
 */
export function refuseOtherFile({ file }: ClusterPlace, found: FoundFolder, existing: ClusterConfig): void {
  const described = found.description?.config;
  if (file === undefined || described === undefined) return;
  if (described.name === existing.name && described.port === existing.port) return;
  const { given, file: own, links } = originOf(existing.dataDir);
  const base = links === undefined ? existing.dataDir : realpathSync(found.folder);
  if (given === undefined || (own !== undefined && isSameFile(resolve(base, own), homePath(file)))) return;
  throw new UserError(
    `the cluster in ${found.folder} has another name or port than ${file}, and was not started from that file. ` +
      `If you mean this cluster, replace -f with --data-dir ${shellQuote(found.folder)}`,
  );
}
