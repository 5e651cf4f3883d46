import { UserError } from '../base/user-error.ts';

/** True for `-o json`, false without the flag. Throws for any other format. */
export function wantsJson(output: string | undefined): boolean {
  if (output !== undefined && output !== 'json') throw new UserError(`-o ${output} is not supported; use -o json`);
  return output === 'json';
}
