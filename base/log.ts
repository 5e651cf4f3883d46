import { openSync } from 'node:fs';
import { isatty } from 'node:tty';
import { lookupTable } from './lookup-table.ts';
import { pino, type Level, type Logger } from 'pino';
import { LineWriter } from './line-writer.ts';
import { messageOf } from './message-of.ts';
import { readableLine } from './readable-log.ts';

/** A logger. Structured fields come first, then the message, as in pino. */
export interface Log {
  debug(fields: object, message: string): void;
  info(fields: object, message: string): void;
  warn(fields: object, message: string): void;
  error(fields: object, message: string): void;
  child(bindings: Record<string, unknown>): Log;
}

/** `json` is for programs, `text` for people */
export type LogFormat = 'json' | 'text';

const streams = lookupTable({ default: 2, stderr: 2, stdout: 1 });

const writers = new Map<string, LineWriter>();

function writerTo(name: string): LineWriter {
  const known = writers.get(name);
  if (known !== undefined) return known;
  const writer = new LineWriter(streams[name] ?? openSync(name, 'a'));
  writers.set(name, writer);
  process.once('exit', () => writer.flushSync());
  return writer;
}

/** Sets the path of the file that stderr is redirected to, so that this thread can recreate it if it is deleted. */
export function setStderrPath(path: string): void {
  writerTo('stderr').path = path;
}

/** Waits up to a second for buffered log lines, so that what the caller prints next comes after them. */
export async function flushLogs(): Promise<void> {
  await Promise.all([...writers.values()].map((writer) => writer.flush(1000)));
}

interface Target {
  write(line: string): void;
}

/** Returns the writer for an output. Without `format`, a terminal gets text, and a pipe or a file gets JSON. */
function targetTo(name: string, format: LogFormat | undefined): Target {
  const writer = writerTo(name);
  const isTerminal = isatty(streams[name] ?? -1);
  if ((format ?? (isTerminal ? 'text' : 'json')) === 'json') return writer;
  const isColored = isTerminal && process.env['NO_COLOR'] === undefined;
  return { write: (line) => writer.write(readableLine(line, isColored)) };
}

/** pino writes an Error's message only if the field is named `err`. */
const serializers = { error: (value: unknown) => (value instanceof Error ? messageOf(value) : value) };

type Bindings = Readonly<Record<string, unknown>>;

/**
 * A wrapper around pino that avoids duplicate keys in a JSON line. If a parent logger, a child logger or a call set the
 * same field, pino would write it several times; this class writes only the last value.
 */
class BoundLog implements Log {
  readonly #root: Logger;
  readonly #bindings: Bindings;
  readonly #logger: Logger;

  constructor(root: Logger, bindings: Bindings) {
    this.#root = root;
    this.#bindings = bindings;
    this.#logger = root.child(bindings);
  }

  debug(fields: object, message: string): void {
    if (this.#logger.isLevelEnabled('debug')) this.#for(fields).debug(fields, message);
  }
  info(fields: object, message: string): void {
    this.#for(fields).info(fields, message);
  }
  warn(fields: object, message: string): void {
    this.#for(fields).warn(fields, message);
  }
  error(fields: object, message: string): void {
    this.#for(fields).error(fields, message);
  }
  child(bindings: Record<string, unknown>): Log {
    return new BoundLog(this.#root, { ...this.#bindings, ...bindings });
  }

  #for(fields: object): Logger {
    const bound = Object.entries(this.#bindings);
    if (!bound.some(([key]) => Object.hasOwn(fields, key))) return this.#logger;
    return this.#root.child(Object.fromEntries(bound.filter(([key]) => !Object.hasOwn(fields, key))));
  }
}

/**
 * Creates a logger that writes to each of `outputs`: stderr (the default), stdout, or files that are appended to.
 * Without `format`, lines are JSON, or text on a terminal. Throws if an output cannot be opened.
 */
export function createLog(
  component: string,
  level = 'info',
  outputs: readonly string[] = ['stderr'],
  format?: LogFormat,
): Log {
  const targets = outputs.map((name) => targetTo(name, format));
  const root = pino(
    { level, base: null, timestamp: pino.stdTimeFunctions.isoTime, messageKey: 'msg', serializers },
    targets.length === 1 ? targets[0]! : pino.multistream(targets.map((stream) => ({ stream, level: level as Level }))),
  );
  return new BoundLog(root, { component });
}

export const silentLog: Log = {
  debug: () => {},
  info: () => {},
  warn: () => {},
  error: () => {},
  child: () => silentLog,
};
