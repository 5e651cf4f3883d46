import { defaultSeconds, type RunOptions } from './run-config.ts';

/** Returns the command that reruns a failed seed and prints a trace of each step. */
export function replayCommand(seed: number, options: RunOptions): string {
  const { seconds, members, clients, only, untilMs } = options;
  const parts = [
    `npm run sim -- --seed ${seed}`,
    seconds !== undefined && seconds !== defaultSeconds && `--seconds ${seconds}`,
    members !== undefined && `--members ${members}`,
    clients !== undefined && `--clients ${clients}`,
    only !== undefined && `--only ${only.join(',') || 'none'}`,
    untilMs !== undefined && `--until ${untilMs / 1000}`,
    '--trace',
  ];
  return parts.filter((part) => part !== false).join(' ');
}
