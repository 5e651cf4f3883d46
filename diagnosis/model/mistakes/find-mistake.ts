import { isGuess } from '../causes/cause.ts';
import { plainText } from '../log-colors.ts';
import { connectionMistakes, hostMistakes } from './address-mistakes.ts';
import { endMistakes, referenceMistakes, splitMistakes } from './command-mistakes.ts';
import { modeMistakes, mountMistakes, placeMistakes, scriptMistakes, subPathMistakes } from './file-mistakes.ts';
import { isStackFrame } from './log-excerpt.ts';
import { logMistakes } from './log-mistakes.ts';
import { portMistakes } from './port-mistakes.ts';
import type { Mistake, Suspect } from './suspect.ts';
import { absenceMistakes, linkMistakes, sizeMistakes, valueMistakes } from './variable-mistakes.ts';

/** Only this many of the last log lines are checked, because older lines are rarely about the failure. */
const linesMax = 30;
const lineMax = 1000;

/** The checks, the most reliable first. */
const checks = [
  sizeMistakes,
  scriptMistakes,
  subPathMistakes,
  linkMistakes,
  splitMistakes,
  placeMistakes,
  mountMistakes,
  absenceMistakes,
  portMistakes,
  modeMistakes,
  hostMistakes,
  connectionMistakes,
  referenceMistakes,
  endMistakes,
];

/**
 * Returns the most likely cause of a container's failure. If none of `checks` finds one and the container has started,
 * falls back to a suspicious setting, an error from its log, or both combined.
 */
export function findMistake(whole: Suspect, hasStarted: boolean): Mistake | undefined {
  const lines = whole.lines.filter((line) => !isStackFrame(line)).slice(-linesMax);
  const suspect = { ...whole, lines: lines.map((line) => plainText(line.slice(0, lineMax))) };
  const found = checks.flatMap((check) => check(suspect));
  const best = found.find(({ advice }) => !isGuess(advice)) ?? found[0];
  if (best !== undefined || !hasStarted) return best;
  const [value] = valueMistakes(suspect);
  const [logged] = logMistakes(suspect);
  if (value === undefined || logged === undefined) return value ?? logged;
  return { ...value, why: `${logged.why} ${value.why}`, advice: `${value.advice} ${logged.advice}` };
}
