import type { Duplex, Readable, Writable } from 'node:stream';
import { finished } from 'node:stream/promises';
import { decodeShape } from '../../../base/json-shape.ts';
import { messageOf } from '../../../base/message-of.ts';
import type { ExecProcess } from '../container/exec-process.ts';
import type { TerminalSize } from '../container/terminal.ts';

export interface CommandStreams {
  readonly error: Duplex;
  readonly stdin?: Duplex;
  readonly stdout?: Duplex;
  readonly stderr?: Duplex;
  readonly resize?: Duplex;
}

const resizeBytesMax = 1024;
/** How much a process may print after its client has disconnected. */
const discardedBytesMax = 1024 * 1024;

/** Calls `resize` with each `{"Width":80,"Height":24}` of the stream. Rejects on invalid input. */
export async function followSizes(stream: Readable, resize: (size: TerminalSize) => Promise<void>): Promise<void> {
  let text = '';
  for await (const chunk of stream as AsyncIterable<Buffer>) {
    text += chunk.toString('latin1');
    for (let end = text.indexOf('}'); end !== -1; end = text.indexOf('}')) {
      // kubectl sends `Width`, and the JavaScript client `width`
      const size: unknown = JSON.parse(text.slice(0, end + 1).toLowerCase());
      const { width = 0, height = 0 } = decodeShape(size, { width: 'number', height: 'number' });
      text = text.slice(end + 1);
      await resize({ width, height });
    }
    if (text.length > resizeBytesMax) throw new Error('the resize stream contains no valid terminal size');
  }
}

/** Makes the final status of a command for clients of v4.channel.k8s.io. */
export function statusOf(exitCode: number): object {
  if (exitCode === 0) return { metadata: {}, status: 'Success' };
  return {
    metadata: {},
    status: 'Failure',
    message: `command terminated with non-zero exit code: exit status ${exitCode}`,
    reason: 'NonZeroExitCode',
    details: { causes: [{ reason: 'ExitCode', message: String(exitCode) }] },
  };
}

/** Makes the final status of a command that did not start. Python's clients need its `details`. */
export const failureOf = (error: unknown): object => ({
  metadata: {},
  status: 'Failure',
  message: `Internal error occurred: ${messageOf(error)}`,
  reason: 'InternalError',
  details: { causes: [{ message: messageOf(error) }] },
  code: 500,
});

/** Returns only the failure message of a status, for clients whose protocol is older than v4.channel.k8s.io. */
export const plainStatus = (status: object): string => (status as { message?: string }).message ?? '';

/** Discards stdin, flushes and ends stdout and stderr, and then sends `status` on the error stream. */
export async function endCommand({ error, stdin, stdout, stderr }: CommandStreams, status: string): Promise<void> {
  stdin?.destroy(); // unread input would block the connection, and hide its end
  const ended = (stream: Writable | undefined): Promise<void> =>
    new Promise((resolve) => {
      if (stream === undefined || stream.destroyed || stream.writableFinished) resolve();
      else stream.once('close', resolve).end(() => resolve());
    });
  await Promise.all([ended(stdout), ended(stderr)]);
  if (!error.destroyed && status !== '') error.write(status);
  await ended(error);
}

/** Copies a client's input and ends `to`. That includes the input that is still unread when the client disconnects. */
export function passInput(from: Readable, to: Writable): void {
  const passRest = (): void => {
    from.unpipe(to);
    if (!to.writable) return;
    for (let chunk: unknown = from.read(); chunk !== null; chunk = from.read()) to.write(chunk);
    to.end();
  };
  // discard further input, because unread data would block the connection
  to.once('close', () => from.unpipe(to).resume());
  if (from.destroyed) passRest();
  else from.once('close', passRest).pipe(to);
}

/** Copies a process' output until it ends. Without a client, discards it, and calls `onTooMuch` above the limit. */
async function passOutput(from: Readable, to: Writable | undefined, onTooMuch: () => void): Promise<void> {
  if (to === undefined) {
    from.resume();
    return;
  }
  let discardedBytes = 0;
  const discard = (): void => {
    from.unpipe(to);
    from.resume().on('data', ({ length }: Buffer) => {
      discardedBytes += length;
      if (discardedBytes > discardedBytesMax && discardedBytes - length <= discardedBytesMax) onTooMuch();
    });
  };
  if (to.destroyed) discard();
  else from.pipe(to.once('close', discard), { end: false });
  await finished(from).catch(() => {}); // ignore read errors: the client gets the exit code
}

/**
 * Connects a process with a client until the process ends. As in Kubernetes, the process outlives its client, because
 * a client may disconnect right after an upload. The process is then killed only if it has a TTY, or keeps printing.
 */
export async function joinExec(process: ExecProcess, streams: CommandStreams): Promise<number> {
  const { error, stdin, stdout, stderr, resize } = streams;
  const kill = (): void => void process.kill();
  if (resize !== undefined) {
    if (error.destroyed) kill();
    else error.once('close', kill);
    void followSizes(resize, (size) => process.resize(size)).catch(() => {}); // a bad size must not end the command
  }
  const input = process.stdin;
  if (stdin !== undefined && input !== undefined) void process.readsInput().then(() => passInput(stdin, input));
  try {
    const [code] = await Promise.all([
      process.exitCode,
      passOutput(process.stdout, stdout, kill),
      passOutput(process.stderr, stderr, kill),
    ]);
    return code;
  } finally {
    error.off('close', kill);
  }
}
