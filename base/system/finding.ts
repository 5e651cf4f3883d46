import { UserError } from '../user-error.ts';

/** The result of one check of `kuorum doctor`. */
export interface Finding {
  /** the name of the check, such as `ports` or `disk` */
  readonly check: string;
  /** `fault` means that the cluster, or a part of it, cannot start or work */
  readonly state: 'ok' | 'warning' | 'fault';
  readonly text: string;
  /** the command or step that fixes the problem. Do not rename this field, because `doctor -o json` prints it */
  readonly mend?: string;
}

export const ok = (check: string, text: string): Finding => ({ check, state: 'ok', text });
export const warning = (check: string, text: string, mend: string): Finding => ({
  check,
  state: 'warning',
  text,
  mend,
});
export const fault = (check: string, text: string, mend: string): Finding => ({ check, state: 'fault', text, mend });

/** Turns an error message of the form `what happened. What to do` into a fault. The second part becomes `mend`. */
export function faultOf(check: string, message: string): Finding {
  const [, text = message, mend] = /^([^]*?)\. ([A-Z][^]*)$/.exec(message) ?? [];
  return mend === undefined ? { check, state: 'fault', text } : fault(check, text, mend);
}

/** Returns a finding and its fix as one message. */
export const findingText = ({ text, mend }: Finding): string =>
  mend === undefined ? text : `${text}. To fix it: ${mend}`;

/** Aborts a command if the finding is a fault: throws a UserError with the text that `kuorum doctor` would show. */
export function throwIfFault(finding: Finding): void {
  if (finding.state === 'fault') throw new UserError(findingText(finding));
}
