import { messageOf } from '../../base/message-of.ts';
import { counted } from '../../base/text/counted.ts';
import { UserError } from '../../base/user-error.ts';
import { adminClient } from '../../cluster/cluster.ts';
import { applyObjects } from '../../library/apply-objects.ts';
import { readManifests } from '../../library/read-manifests.ts';
import { runScript } from '../command/run-program.ts';
import { faultText } from '../faults/fault-record.ts';
import { checkOf } from '../report/run-result.ts';
import type { Part, Run } from '../run.ts';
import { workloadPattern } from '../scenario/scenario.ts';
import type { Expectation, RunExpectation, Scenario, SetUpStep } from '../scenario/scenario.ts';
import { pause, secondsText } from '../waits.ts';
import { expectReady, untilReady } from './expect-ready.ts';
import { expectWrites } from './expect-writes.ts';

const setUpMs = 600_000;
const commandMs = 60_000;
const againMs = 1000;

/** Adds the scenario's file name and line number to the errors of `work`. */
const at = <T>({ place }: SetUpStep | Expectation, work: Promise<T>): Promise<T> =>
  work.catch((cause: unknown) => Promise.reject(new UserError(`${place}: ${messageOf(cause)}`, 2, { cause })));

const firstLineOf = (script: string): string => script.replace(/\n[^]*/, ' …');

/** Throws a UserError if a manifest of the set-up cannot be read, so that the run fails before it starts a cluster. */
export async function checkManifests({ setUp }: Scenario): Promise<void> {
  for (const step of setUp) {
    if ('apply' in step) await at(step, readManifests([step.apply], String));
  }
}

async function perform(run: Run, step: SetUpStep): Promise<void> {
  const { progress, cluster } = run;
  progress(`set-up: ${'run' in step ? firstLineOf(step.run) : `apply ${step.apply}`}`);
  if ('run' in step) {
    const problem = await runScript(run, step.run, setUpMs, (line) => progress(`  ${line}`));
    if (problem === undefined) return;
    throw new Error(problem);
  }
  const objects = await readManifests([step.apply], progress);
  const connect = (warn: (text: string) => void) =>
    adminClient(cluster.layout, [cluster.layout.balancerUrl], 'kuorum-chaos', { onWarning: warn });
  await applyObjects(connect, objects, progress);
  for (const { object } of objects) {
    const ready = `${object.kind.toLowerCase()}/${object.metadata.name}`;
    if (object.apiVersion === 'apps/v1' && workloadPattern.test(ready))
      await untilReady(run, { ready, namespace: object.metadata.namespace || 'default' });
  }
}

/** Returns a `Part` that runs the expectation's script after each fault, and retries it for `withinMs`. */
function expectCommand(run: Run, { run: script, withinMs, place }: RunExpectation): Part {
  const problems: string[] = [];
  let runs = 0;
  const attempt = (timeoutMs: number) => runScript(run, script, timeoutMs, (line) => run.tell('command', line));
  const afterFault: Part['afterFault'] = async (record) => {
    const deadlineMs = run.nowMs() + (withinMs ?? 0);
    let problem = await attempt(withinMs || commandMs);
    while (problem !== undefined && run.nowMs() + againMs < deadlineMs && !run.signal.aborted) {
      await pause(againMs, run.signal);
      const next = await attempt(deadlineMs - run.nowMs());
      // if the deadline cut this attempt short, keep the previous attempt's error, which says more
      if (next === undefined || run.nowMs() < deadlineMs) problem = next;
    }
    runs++;
    if (problem !== undefined) problems.push(`after ${faultText(record)}, ${problem}`);
  };
  const name = `\`${firstLineOf(script)}\` succeeds ${withinMs ? `within ${secondsText(withinMs)} ` : ''}after each fault`;
  const finish: Part['finish'] = async () => ({
    ...checkOf(name, problems),
    place,
    measured: `checked after ${counted(runs, 'fault')}`,
  });
  return { afterFault, finish };
}

/**
 * Carries out the scenario's set-up, and then adds a `Part` to `parts` for each expectation. On failure, throws a
 * UserError that names the scenario's file and line.
 */
export async function prepare(run: Run, parts: Part[]): Promise<void> {
  for (const step of run.scenario.setUp) await at(step, perform(run, step));
  for (const expected of run.scenario.expect) {
    if ('run' in expected) parts.push(expectCommand(run, expected));
    else parts.push(await at(expected, 'ready' in expected ? expectReady(run, expected) : expectWrites(run, expected)));
  }
}
