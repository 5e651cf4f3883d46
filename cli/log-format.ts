import { createLog, type Log, type LogFormat } from '../base/log.ts';
import { UserError } from '../base/user-error.ts';
import type { FlagValues } from './flags/flags.ts';

/**
 * Parses --logging-format. The human-readable format is `text` (Kubernetes' name) or `console` (etcd's name). Returns
 * undefined if the flag is unset, which selects text on a terminal and JSON elsewhere.
 */
export function logFormatOf(value: string | undefined): LogFormat | undefined {
  if (value === undefined || value === 'json') return value;
  if (value === 'text' || value === 'console') return 'text';
  throw new UserError(`--logging-format must be json or text, not "${value}"`);
}

/** Returns the logger of a standalone component, configured by its flags. */
export const componentLog = (component: string, values: FlagValues): Log =>
  createLog(component, values.text('log-level'), ['stderr'], logFormatOf(values.optional('logging-format')));
