import { execFile } from 'node:child_process';
import { promisify } from 'node:util';
import type { Log } from '../../../base/log.ts';
import { messageOf } from '../../../base/user-error.ts';

/**
 * Returns NOTIFY_SOCKET and removes it from the environment, so that child processes cannot notify systemd on behalf of
 * this process.
 */
export function takeNotifySocket(): string | undefined {
  const path = process.env['NOTIFY_SOCKET'];
  delete process.env['NOTIFY_SOCKET'];
  return path === '' ? undefined : path;
}

/**
 * Sends the message from this process. That is preferred, because systemd ignores messages from child processes unless
 * the unit has `NotifyAccess=all`.
 */
async function sendFromHere(path: string, text: string): Promise<void> {
  const { DgramSocket } = await import('node-unix-socket');
  const socket = new DgramSocket();
  const message = Buffer.from(text);
  try {
    await new Promise<void>((resolve, reject) => {
      socket.sendTo(message, 0, message.length, path, (error) => (error ? reject(error) : resolve()));
    });
  } finally {
    socket.close();
  }
}

/** The fallback: runs systemd-notify. Needed for abstract sockets, and where node-unix-socket has no binary. */
function sendByTool(path: string, text: string): Promise<unknown> {
  const options = { env: { ...process.env, NOTIFY_SOCKET: path }, timeout: 10_000 };
  return promisify(execFile)('systemd-notify', [`--pid=${process.pid}`, text], options);
}

/** Tells systemd that this process is ready, if a unit of `Type=notify` started it. */
export async function notifyReady(log: Pick<Log, 'warn'>, path = takeNotifySocket()): Promise<void> {
  if (path === undefined) return;
  try {
    await sendFromHere(path, 'READY=1').catch(() => sendByTool(path, 'READY=1'));
  } catch (error) {
    log.warn({ socket: path, error: messageOf(error) }, 'could not notify systemd that this process is ready');
  }
}
