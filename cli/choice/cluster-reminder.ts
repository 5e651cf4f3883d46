import type { Command } from 'commander';
import { shellQuote } from '../../base/text/shell-quote.ts';
import { dataDirText } from './data-dir.ts';

/** Matches advice to stop a cluster or delete its data, if the command in it has no flag that chooses the cluster. */
const harmfulAdvice = /`kuorum (?:reset|down|leave|restore|recover|replace)\b(?![^`]* (?:--data-dir|--file|-f) )/;

/**
 * Returns a line to append to an error message, or ''. If the user chose the cluster by a flag, the commands that the
 * message advises would act on the current folder's cluster instead.
 */
export function clusterReminder(message: string, command: Command): string {
  const choosesCluster = command.options.some(({ description }) => description === dataDirText);
  const { dataDir, file } = command.opts<{ dataDir?: string; file?: string }>();
  const [flag, value] = dataDir === undefined ? ['--file', file] : ['--data-dir', dataDir];
  if (!choosesCluster || value === undefined || !harmfulAdvice.test(message)) return '';
  return `\nAdd ${flag} ${shellQuote(value)} to the kuorum commands above`;
}
