import { goDurationMs } from '../../../base/time/go-duration.ts';

/**
 * An action at a fault point, in the language of etcd's gofail:
 *
 *     panic                          the process dies at once, like after kill -9
 *     sleep(500) or sleep("500ms")   the code at this point waits, while the rest of the process continues
 *     return("ENOSPC")               the disk returns this error; error("EIO") does the same
 *     off
 *
 * The optional prefix `5%` sets the probability of the action, and `3*` how many times it runs. `->` chains actions:
 * each begins when the previous one has used up its count. So `2*off->1*panic` panics on the third hit.
 */
export interface FaultTerm {
  readonly action: 'off' | 'panic' | 'sleep' | 'return';
  readonly sleepMs: number;
  /** the error's name, such as EIO */
  readonly errorCode: string;
  /** a number from 0 to 1 */
  readonly chance: number;
  /** how many times the action runs; Infinity for no limit */
  readonly count: number;
}

const termPattern = /^(?:(\d+(?:\.\d+)?)%)?(?:(\d+)\*)?(off|panic|sleep|return|error)(?:\((.*)\))?$/;

function sleepMsOf(argument: string, text: string): number {
  const ms = goDurationMs(argument.replace(/^"|"$/g, '').replace(/^[\d.]+$/, '$&ms'));
  if (ms === undefined) throw new SyntaxError(`${text}: sleep needs milliseconds, or a duration such as "500ms"`);
  return ms;
}

function codeOf(argument: string, text: string): string {
  const [, code] = /^"?(E[A-Z0-9]+)"?$/.exec(argument) ?? [];
  if (code === undefined) throw new SyntaxError(`${text}: expected an errno name, such as "ENOSPC" or "EIO"`);
  return code;
}

/** Parses actions that are joined by `->`. Throws a SyntaxError that quotes the first invalid one. */
export function parseFaultTerms(text: string): FaultTerm[] {
  return text
    .trim()
    .split('->')
    .map((part) => {
      const [, percent, count, name, argument = ''] = termPattern.exec(part.trim()) ?? [];
      if (name === undefined) {
        throw new SyntaxError(`"${part.trim()}" is not [N%][N*]off|panic|sleep(ms)|return("ERRNO")`);
      }
      const action = name === 'error' ? 'return' : (name as FaultTerm['action']);
      return {
        action,
        sleepMs: action === 'sleep' ? sleepMsOf(argument, part) : 0,
        errorCode: action === 'return' ? codeOf(argument, part) : '',
        chance: percent === undefined ? 1 : Number(percent) / 100,
        count: count === undefined ? Infinity : Number(count),
      };
    });
}
