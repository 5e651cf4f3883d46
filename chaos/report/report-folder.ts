/** The files in the folder of `--report`. */
import { closeSync, openSync, rmSync, writeFileSync } from 'node:fs';
import { join } from 'node:path';
import type { History } from '../../check/history.ts';
import { htmlReport } from './html-report.ts';
import { hasFigures, type ChaosResult } from './run-result.ts';
import { timelineSvg } from './timeline-svg.ts';
import { maybeReadJson } from '../../base/files/read-json.ts';

export const reportFiles = ['report.html', 'report.json', 'timeline.svg', 'history.json', 'recording.tgz'];

export function writeReport(dir: string, result: ChaosResult, history?: History): void {
  writeFileSync(join(dir, 'report.html'), htmlReport(result));
  writeFileSync(join(dir, 'report.json'), `${JSON.stringify(result, null, 1)}\n`);
  if (hasFigures(result)) writeFileSync(join(dir, 'timeline.svg'), `${timelineSvg(result)}\n`);
  // save the history of client calls, so that a developer can run the consistency checks on it again
  if (result.violations?.length && history) writeHistory(join(dir, 'history.json'), history);
}

/** Writes each item of a list on its own line, because the history of a long run does not fit in one string. */
function writeHistory(path: string, history: History): void {
  const file = openSync(path, 'w');
  const write = (text: string): void => writeFileSync(file, text);
  try {
    write('{');
    for (const [i, [name, value]] of Object.entries(history)
      .filter(([, each]) => each !== undefined)
      .entries()) {
      write(`${i > 0 ? ',' : ''}\n"${name}":${Array.isArray(value) ? '[' : JSON.stringify(value)}`);
      if (!Array.isArray(value)) continue;
      for (const [k, item] of value.entries()) write(`${k > 0 ? ',' : ''}\n${JSON.stringify(item)}`);
      write('\n]');
    }
    write('\n}\n');
  } finally {
    closeSync(file);
  }
}

/** Removes the files that an earlier run wrote, going by its report.json. The folder may also hold the user's files. */
export function removeReport(dir: string): void {
  const old = maybeReadJson(join(dir, 'report.json')) as Partial<ChaosResult> | undefined;
  if (old?.seed === undefined) return;
  const names = [
    old.checked && 'timeline.svg',
    old.violations?.length && 'history.json',
    old.recording && 'recording.tgz',
    'report.html',
    'report.json',
  ];
  for (const name of names) if (name) rmSync(join(dir, name), { force: true });
}
