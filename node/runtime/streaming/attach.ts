import { constants, openSync } from 'node:fs';
import { Socket } from 'node:net';
import { join } from 'node:path';
import type { Clock } from '../../../base/clock.ts';
import type { OutputListener, SupervisedProcess } from '../container/supervised-process.ts';
import { followSizes, passInput, type CommandStreams } from './remote-command.ts';
import type { Duplex } from 'node:stream';

/** A client that stops reading is disconnected after this time, because it blocks writes to the container's log. */
const slowClientMs = 10_000;

async function sendTo(stream: Duplex, chunk: Buffer, clock: Clock): Promise<void> {
  if (stream.destroyed || stream.write(chunk)) return;
  await new Promise<void>((resolve) => {
    const cancel = clock.after(slowClientMs, () => stream.destroy());
    const done = (): void => {
      cancel();
      stream.off('drain', done).off('close', done);
      resolve();
    };
    stream.on('drain', done).on('close', done);
  });
}

export interface AttachOptions {
  readonly folder: string;
  readonly hasInput: boolean;
  /** `stdinOnce`: the container's stdin closes when the first attached client closes its input */
  readonly inputEndsOnce: boolean;
  readonly clock: Clock;
}

/**
 * Connects a client with a container's init process until one of them ends.
 * Without `inputEndsOnce`, a client that closes its input is detached, and the container's stdin stays open.
 */
export async function joinAttach(
  process: SupervisedProcess,
  streams: CommandStreams,
  { folder, hasInput, inputEndsOnce, clock }: AttachOptions,
): Promise<void> {
  const { error, stdin, resize } = streams;
  const listener: OutputListener = async (name, chunk) => {
    const stream = streams[name];
    if (stream !== undefined) await sendTo(stream, chunk, clock);
  };
  const { promise: left, resolve: leave } = Promise.withResolvers<void>();
  if (error.destroyed) leave();
  else error.once('close', leave);
  if (stdin !== undefined && hasInput) {
    const fd = openSync(join(folder, 'in'), constants.O_WRONLY | constants.O_NONBLOCK);
    const input = new Socket({ fd, readable: false, writable: true });
    input.on('error', () => {}); // the container may end first
    input.once('close', inputEndsOnce ? () => void process.endInput().catch(leave) : leave);
    passInput(stdin, input);
  }
  if (resize !== undefined) void followSizes(resize, (size) => process.resize(size)).catch(() => {});
  process.listeners.add(listener);
  try {
    await Promise.race([process.ended, left]);
  } finally {
    process.listeners.delete(listener);
  }
}
