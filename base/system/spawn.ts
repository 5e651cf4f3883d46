import * as childProcess from 'node:child_process';
import { PassThrough } from 'node:stream';

const closedStream = (): PassThrough => new PassThrough().end().resume();

/**
 * Like the `spawn` of Node.js, but a child that fails to start always has its streams, as its type promises.
 * Node.js leaves them undefined if no file descriptor is free. The child emits `error` and then `close`.
 */
export const spawn = ((...args: Parameters<typeof childProcess.spawn>) => {
  const child = childProcess.spawn(...args);
  if (child.pid === undefined) {
    child.stdin ??= new PassThrough().destroy();
    child.stdout ??= closedStream();
    child.stderr ??= closedStream();
  }
  return child;
}) as typeof childProcess.spawn;
