import { readFileSync } from 'node:fs';
import type { Test } from 'tap';
import { playSession, sessionOf, type Step } from './documented-session.ts';
import type { TestMachine } from './test-machines.ts';

/**
 * Returns the steps of a Markdown page's `console` blocks whose prompts name a machine: `a$ kuorum status`.
 * Each command ends with a shell comment that names its machine: `kuorum status # on a`.
 */
export const machineSessionOf = (page: string): Step[] =>
  sessionOf(readFileSync(page, 'utf8').replace(/^(\w)\$ (.*?)(?: +#.*)?$/gm, '$ $2 # on $1')).filter(({ command }) =>
    / # on \w$/.test(command),
  );

/** Returns a function that runs each step on its machine, with `TOKEN` replaced by the last invitation's token. */
export function machinePlayer(machines: Readonly<Record<string, TestMachine>>) {
  let token = '';
  return (t: Test, steps: readonly Step[]): Promise<void> =>
    playSession(t, steps, async (command) => {
      const outcome = await machines[command.slice(-1)]!.run(command.replace('TOKEN', token));
      token = /kuorum1\.\S+/.exec(outcome.stdout)?.[0] ?? token;
      return outcome;
    });
}

/** Timeouts long enough to avoid spurious elections on a busy machine, for tests that do not measure time. */
export const longTimeoutsYaml = 'timeouts: {heartbeat: 1s, election: 6s, lease: 30s}';

/** Joins `newcomer` to the cluster with an invitation from `inviter`, and resolves with the join's output. */
export const joinBy = async (inviter: TestMachine, newcomer: TestMachine, invite = '', join = ''): Promise<string> =>
  newcomer.ok(`${await inviter.ok(`kuorum invite ${invite}`)} ${join}`);
