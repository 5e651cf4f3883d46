/** A message is JSON with a four-byte length prefix. Other bytes may follow it on the same connection. */
import type { Duplex } from 'node:stream';
import { systemClock } from '../../base/clock.ts';
import { UserError, messageOf } from '../../base/user-error.ts';

export const messageBytesMax = 1024 * 1024;
/** The size limit for the first message from a stranger: a machine whose public key is not in the table. */
export const strangerBytesMax = 8 * 1024;

/** A read found the connection closed. Every other error of a read is about the message. */
export class ConnectionEndedError extends Error {
  constructor() {
    super('the connection has ended');
  }
}

export function sendMessage(socket: Duplex, message: object): void {
  const json = Buffer.from(JSON.stringify(message));
  const length = Buffer.alloc(4);
  length.writeUInt32BE(json.length);
  if (socket.writable) socket.write(Buffer.concat([length, json]));
}

export function readBytes(socket: Duplex, count: number): Promise<Buffer> {
  return new Promise((resolve, reject) => {
    const tryRead = (): void => {
      const bytes = socket.read(count) as Buffer | null;
      if (bytes === null && !socket.destroyed && !socket.readableEnded) return;
      socket.off('readable', tryRead).off('end', tryRead).off('close', tryRead);
      if (bytes?.length === count) resolve(bytes);
      else reject(new ConnectionEndedError());
    };
    socket.on('readable', tryRead).on('end', tryRead).on('close', tryRead);
    tryRead();
  });
}

/** Reads exactly one message. Closes the connection if the message is late, too long or not a JSON object. */
export async function readMessage(
  socket: Duplex,
  timeoutMs?: number,
  bytesMax = messageBytesMax,
): Promise<Record<string, unknown>> {
  let isLate = false;
  const giveUp = (): void => {
    isLate = true;
    socket.destroy();
  };
  const cancel = timeoutMs === undefined ? undefined : systemClock.after(timeoutMs, giveUp);
  try {
    const length = (await readBytes(socket, 4)).readUInt32BE();
    if (length === 0 || length > bytesMax) throw new Error(`a message of ${length} bytes is not allowed`);
    const message: unknown = JSON.parse((await readBytes(socket, length)).toString());
    if (typeof message !== 'object' || message === null) throw new Error('the message is not an object');
    return message as Record<string, unknown>;
  } catch (error) {
    socket.destroy();
    throw isLate ? new Error('no answer in time') : error;
  } finally {
    cancel?.();
  }
}

/** Sends the result of a call, or the text of its error, and ends the connection. */
export async function answerCall(socket: Duplex, work: () => unknown): Promise<void> {
  try {
    sendMessage(socket, { result: await work() });
  } catch (error) {
    sendMessage(socket, { refusal: messageOf(error), ...(error instanceof BusyError && { holder: error.holder }) });
  }
  socket.end(() => socket.destroy());
}

/** The other side has answered with an error. If a call throws any other error, its outcome is unknown. */
export class RefusalError extends UserError {}

/** Another operation holds the lease for changing the cluster. The same call may succeed later. */
export class BusyError extends RefusalError {
  /** the operation that holds the lease, and its machine, such as "`kuorum upgrade` on b" */
  readonly holder: string;

  constructor(holder: string) {
    super(`another change is under way: ${holder}`);
    this.holder = holder;
  }
}

const printable = (text: string): string => text.replace(/\p{Cc}/gu, ' ');

export async function readAnswer<T>(socket: Duplex, timeoutMs: number): Promise<T> {
  const { result, refusal, holder } = await readMessage(socket, timeoutMs);
  socket.destroy();
  if (typeof holder === 'string') throw new BusyError(printable(holder));
  if (typeof refusal === 'string') throw new RefusalError(printable(refusal));
  return result as T;
}
