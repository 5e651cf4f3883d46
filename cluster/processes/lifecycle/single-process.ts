import { join } from 'node:path';
import { maybeReadJson } from '../../../base/files/read-json.ts';
import { writeWholeSync } from '../../../base/files/write-whole.ts';
import { processStartOf, processStateOf } from '../../../base/system/process-table.ts';
import { UserError } from '../../../base/user-error.ts';
import type { Layout } from '../../state/layout/layout.ts';

/** The name does not end in `.json`, because each such file in this folder stands for a component. */
const fileOf = ({ runDir }: Layout): string => join(runDir, 'single-process');

/** Records that this process runs the whole cluster. Its components have no run files, so they look stopped. */
export function noteSingleProcess(layout: Layout): void {
  const run = { pid: process.pid, started: processStartOf(process.pid) ?? '' };
  writeWholeSync(fileOf(layout), JSON.stringify(run), { isDurable: false });
}

export function isSingleProcess(layout: Layout): boolean {
  const run = maybeReadJson(fileOf(layout)) as { pid: number; started: string } | undefined;
  return run !== undefined && processStartOf(run.pid) === run.started && processStateOf(run.pid) !== 'gone';
}

export const singleProcessText =
  'This temporary cluster runs in a single process, which ends with its test or replay. ' +
  'For separate components, use `kuorum run --replicas 3`, or `separateProcesses: true` in the library';

/** Refuses a command that needs the processes of components. */
export function refuseSingleProcess(layout: Layout): void {
  if (isSingleProcess(layout)) throw new UserError(`this command needs separate components. ${singleProcessText}`);
}
