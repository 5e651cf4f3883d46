import { textOrEmpty } from './text-or-empty.ts';

/** Returns the number after `label` in a file of /proc; undefined if the file or the number is missing. */
export function procNumber(path: string, label: string): number | undefined {
  const digits = new RegExp(`^${label}\\s+(\\d+)`, 'm').exec(textOrEmpty(path))?.[1];
  return digits === undefined ? undefined : Number(digits);
}
