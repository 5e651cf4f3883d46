import type { Duplex, Readable, Writable } from 'node:stream';
import { pipeline } from 'node:stream/promises';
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

export const failureOf = (error: unknown): object => ({
  metadata: {},
  status: 'Failure',
  message: messageOf(error),
  reason: 'InternalError',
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

/** Connects a process with a client until the process ends. If the client disconnects first, the process is killed. */
export async function joinExec(process: ExecProcess, streams: CommandStreams): Promise<number> {
  const { error, stdin, stdout, stderr, resize } = streams;
  const leave = (): void => void process.kill();
  if (error.destroyed) leave();
  else error.once('close', leave);
  // ignore stream errors: either side may close first, and the exit code is the result
  const ignore = (): void => {};
  const joined = (from: Readable, to: Writable | undefined): Promise<void> => {
    if (to !== undefined) return pipeline(from, to, { end: false }).catch(ignore);
    from.resume();
    return Promise.resolve();
  };
  const passInput = async (from: Readable, to: Writable): Promise<void> => {
    await process.readsInput();
    await pipeline(from, to);
  };
  if (stdin !== undefined && process.stdin !== undefined) void passInput(stdin, process.stdin).catch(ignore);
  if (resize !== undefined) void followSizes(resize, (size) => process.resize(size)).catch(ignore);
  try {
    const [code] = await Promise.all([
      process.exitCode,
      joined(process.stdout, stdout),
      joined(process.stderr, stderr),
    ]);
    return code;
  } finally {
    error.off('close', leave);
  }
}
