import { isatty } from 'node:tty';
import picocolors from 'picocolors';

/** True if output should be coloured, as on a terminal. A pipe or a CI log gets colours only with `FORCE_COLOR`. */
function isWanted({ NO_COLOR, FORCE_COLOR }: NodeJS.ProcessEnv): boolean {
  if (NO_COLOR !== undefined) return false;
  return FORCE_COLOR === undefined ? isatty(1) : FORCE_COLOR !== '0' && FORCE_COLOR !== 'false';
}

export const colors = picocolors.createColors(isWanted(process.env));
