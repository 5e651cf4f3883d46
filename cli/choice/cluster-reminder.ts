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
  const namesCluster = ({ description }: { description: string }): boolean => description.includes(dataDirText);
  const isArgument = command.registeredArguments.some(namesCluster);
  const { dataDir: given, file } = command.opts<{ dataDir?: string | string[]; file?: string }>();
  const dataDirs = [given ?? (isArgument ? command.args : [])].flat();
  const choosesCluster = dataDirs.length <= 1 && (isArgument || command.options.some(namesCluster));
  const [flag, value] = dataDirs.length === 0 ? ['--file', file] : ['--data-dir', dataDirs[0]];
  if (!choosesCluster || value === undefined || !harmfulAdvice.test(message)) return '';
  return `\nAdd ${flag} ${shellQuote(value)} to the kuorum commands above`;
}
