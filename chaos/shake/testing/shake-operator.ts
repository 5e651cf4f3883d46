import { mkdtempSync, rmSync } from 'node:fs';
import { tmpdir } from 'node:os';
import { join } from 'node:path';
import { fileURLToPath } from 'node:url';
import type { Test } from 'tap';
import { buildOnce } from '../../../testing/local-cluster.ts';
import type { ShakeOptions, ShakeResult } from '../../../library/shake-types.ts';
import { shake } from '../../../library/shake.ts';

export const testingFile = (name: string): string => fileURLToPath(new URL(name, import.meta.url));

export const stepsOf = (operator: string): string =>
  testingFile(operator.startsWith('time-travel') ? 'resize' : 'create');

/** Runs shake on operator.mjs with arguments such as `half-done fixed`. Its sample operators need only short waits. */
export function shakeOperator(t: Test, operator: string, options: Partial<ShakeOptions> = {}): Promise<ShakeResult> {
  buildOnce();
  const recordings = mkdtempSync(join(tmpdir(), 'kuorum-shake-test-'));
  t.teardown(() => rmSync(recordings, { recursive: true, force: true }));
  return shake({
    steps: stepsOf(operator),
    command: [process.execPath, testingFile('operator.mjs'), ...operator.split(' ')],
    settle: '1s',
    patience: '2s',
    jobs: 1,
    recordings,
    ...options,
  });
}
