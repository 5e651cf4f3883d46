import { createReadStream, existsSync, readFileSync, statSync } from 'node:fs';
import { StringDecoder } from 'node:string_decoder';
import { stripVTControlCharacters } from 'node:util';
import { sleep, systemClock } from '../../base/clock.ts';
import { writeOutput } from '../../base/print.ts';
import { readableLine } from '../../base/readable-log.ts';
import { UserError } from '../../base/user-error.ts';
import { colors } from '../colors.ts';
import { requireLocalComponent, logFileOf, ownComponents } from '../../cluster/cluster.ts';
import { loadState } from '../../cluster/files.ts';
import { sinceSecondsOf, textFilter, type LineFilter } from './line-filter.ts';

const followPeriodMs = 200;

type Copy = (path: string, start: number, end: number) => Promise<void>;

const copy: Copy = async (path, start, end) => {
  for await (const chunk of createReadStream(path, { start, end: end - 1 })) await writeOutput(chunk as Buffer);
};

/** Prints `format(line)` for each line, unless that is undefined. Buffers an incomplete line until the rest arrives. */
function lineCopy(format: (line: string) => string | undefined): Copy {
  const decoder = new StringDecoder('utf8');
  let rest = '';
  return async (path, start, end) => {
    for await (const chunk of createReadStream(path, { start, end: end - 1 })) {
      const lines = (rest + decoder.write(chunk as Buffer)).split('\n');
      rest = lines.pop() ?? '';
      await writeOutput(lines.map((line) => format(`${line}\n`) ?? '').join(''));
    }
  };
}

export interface ComponentLogFlags extends LineFilter {
  readonly follow?: boolean;
  readonly tail?: number;
  /** json or text; the default is text if stdout is a terminal, and json otherwise */
  readonly output?: string;
}

const timeOf = (line: string): number => Date.parse(/"time":"([^"]+)"/.exec(line)?.[1] ?? '');

function copyFor(flags: ComponentLogFlags): Copy {
  const { output, since, include, exclude } = flags;
  if (output !== undefined && output !== 'json' && output !== 'text' && output !== 'raw') {
    throw new UserError(`-o ${output} is not supported; use -o json or -o text`);
  }
  const isText = output === undefined ? process.stdout.isTTY : output === 'text';
  const seconds = sinceSecondsOf(since);
  const fromMs = seconds === undefined ? undefined : systemClock.nowMs() - seconds * 1000;
  if (!isText && fromMs === undefined && include === undefined && exclude === undefined) return copy;
  const isShown = textFilter(flags);
  return lineCopy((line) => {
    if (fromMs !== undefined && timeOf(line) < fromMs) return undefined;
    const text = isText ? readableLine(line, colors.isColorSupported) : line;
    return isShown(stripVTControlCharacters(text).trimEnd()) ? text : undefined;
  });
}

function startOfTail(path: string, lines: number): number {
  const content = readFileSync(path);
  let position = content.length;
  for (let found = 0; position > 0 && found <= lines; found++) {
    const newline = content.lastIndexOf(10, position - 1);
    if (newline < 0) return 0;
    if (found === lines) return newline + 1;
    position = newline;
  }
  return lines === 0 ? content.length : 0;
}

/** A missing file counts as empty. */
const statOf = (path: string): { size: number; ino: number } =>
  statSync(path, { throwIfNoEntry: false }) ?? { size: 0, ino: -1 };

/** Prints the log of a replica, a node, the balancer or the router. */
export async function componentLog(dataDir: string, component: string, flags: ComponentLogFlags): Promise<void> {
  const show = copyFor(flags);
  const layout = loadState(dataDir);
  requireLocalComponent(layout, component);
  const components = ownComponents(layout);
  if (!components.includes(component)) {
    throw new UserError(`unknown component "${component}". Choose one of ${components.join(', ')}`);
  }
  const path = logFileOf(layout, component);
  if (!existsSync(path)) throw new UserError(`${component} has not written a log yet, or it was deleted (${path})`);
  let position = flags.tail === undefined ? 0 : startOfTail(path, flags.tail);
  const rotated = `${path}.1`;
  // --tail and --since may reach back before the last rotation
  if (position === 0 && (flags.tail ?? flags.since) !== undefined && statOf(rotated).size > 0) {
    const missing = (flags.tail ?? Infinity) - (readFileSync(path, 'latin1').split('\n').length - 1);
    if (missing > 0) await show(rotated, startOfTail(rotated, missing), statOf(rotated).size);
  }
  let file = statSync(path).ino;
  for (;;) {
    const { size, ino } = statOf(path);
    if (size < position || ino !== file) {
      // unless the log was deleted, a rotation has copied or renamed it, so its last lines are in the old file
      const older = statOf(rotated);
      if ((ino === file || older.ino === file) && older.size > position) await show(rotated, position, older.size);
      position = 0;
      file = ino;
    }
    if (size > position) await show(path, position, size);
    position = size;
    if (flags.follow !== true) return;
    await sleep(followPeriodMs);
  }
}
