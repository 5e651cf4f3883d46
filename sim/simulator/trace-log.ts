import type { Log } from '../../base/log.ts';
import type { Simulator } from './types.ts';

/** Returns a Log that writes the lines of the code under test to the simulator's trace. */
export function traceLog(sim: Pick<Simulator, 'trace'>, who: string, bindings: object = {}): Log {
  const write = (level: string) => (fields: object, message: string) =>
    sim.trace(who, () => `${level} ${message} ${textOf({ ...bindings, ...fields })}`);
  return {
    debug: write('debug'),
    info: write('info'),
    warn: write('warn'),
    error: write('error'),
    child: (more) => traceLog(sim, who, { ...bindings, ...more }),
  };
}

const textOf = (fields: object): string =>
  JSON.stringify(fields, (_, value: unknown) =>
    typeof value === 'bigint' ? String(value) : value instanceof Error ? value.message : value,
  );
