import * as childProcess from 'node:child_process';
import { PassThrough } from 'node:stream';

const closedStream = (): PassThrough => new PassThrough().end().resume();

function start(...args: Parameters<typeof childProcess.spawn>): childProcess.ChildProcess {
  try {
    return childProcess.spawn(...args);
  } catch (error) {
    const { errno } = error as NodeJS.ErrnoException;
    if (errno === undefined) throw error;
    // replace `kill`, because the handle would signal a PID that was never set
    const child = Object.assign(new childProcess.ChildProcess(), { exitCode: errno, stdio: [], kill: () => false });
    process.nextTick(() => {
      child.emit('error', error);
      child.emit('close', errno, null);
    });
    return child;
  }
}

/**
 * Like the `spawn` of Node.js, but a child that fails to start always has its streams, and emits `error` and then
 * `close`. Node.js leaves the streams undefined if no file descriptor is free, and throws for errors such as ENOMEM.
 */
export const spawn = ((...args: Parameters<typeof childProcess.spawn>) => {
  const child = start(...args);
  if (child.pid === undefined) {
    child.stdin ??= new PassThrough().destroy();
    child.stdout ??= closedStream();
    child.stderr ??= closedStream();
  }
  return child;
}) as typeof childProcess.spawn;
