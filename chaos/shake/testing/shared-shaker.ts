import { mkdtempSync, rmSync, writeFileSync } from 'node:fs';
import { tmpdir } from 'node:os';
import { join } from 'node:path';
import type { Test } from 'tap';
import { buildOnce } from '../../../testing/local-cluster.ts';
import type { ShakeResult } from '../../../library/shake-types.ts';
import { shakeOn } from '../shake.ts';
import { readScenario } from '../steps.ts';
import { TestbedPool } from '../testbed-pool.ts';
import { stepsOf, testingFile } from './shake-operator.ts';

const nothing = (): void => {};

/** Returns a function like `shakeOperator`. To save time, operators with the same scenario share one cluster. */
export function sharedShaker(t: Test): (operator: string, cases?: readonly string[]) => Promise<ShakeResult> {
  buildOnce();
  const folder = mkdtempSync(join(tmpdir(), 'kuorum-shake-test-'));
  const choice = join(folder, 'operator');
  const script = 'read -r words <"$2"; exec "$0" "$1" $words';
  const command = ['sh', '-c', script, process.execPath, testingFile('operator.mjs'), choice];
  const pools = new Map<string, TestbedPool>();
  t.teardown(async () => {
    for (const pool of pools.values()) await pool.close();
    rmSync(folder, { recursive: true, force: true });
  });
  return async (operator, cases = []) => {
    const steps = stepsOf(operator);
    const scenario = await readScenario(steps, undefined, nothing);
    const pool = pools.get(steps) ?? new TestbedPool({ scenario, command, controllers: undefined }, nothing);
    if (!pools.has(steps)) await pool.add();
    pools.set(steps, pool);
    writeFileSync(choice, `${operator}\n`);
    return shakeOn(Promise.resolve({ run: (experiment, isUrgent) => pool.run(experiment, isUrgent), others: [] }), {
      scenario,
      cases,
      timing: { settleMs: 1000, timeoutMs: 2000, retryTimeoutMs: 2000 },
      timeMs: Infinity,
      ignored: [],
      signal: new AbortController().signal,
      recordingOf: (id) => join(folder, `${encodeURIComponent(id)}.tgz`),
      repeatOf: (id) => id,
      note: nothing,
      onProgress: nothing,
      onFinding: nothing,
    });
  };
}
