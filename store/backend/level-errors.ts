/** Turns LevelDB's errors into messages with a cause and a cure. */
import { BackendError } from './backend.ts';

export function damagedStore(location: string, detail: string, options?: ErrorOptions): BackendError {
  const advice = 'move the data directory away and let this member join again, or restore a backup';
  return new BackendError('corrupt', `the store ${location} is damaged (${detail}): ${advice}`, options);
}

export function openError(location: string, error: unknown): BackendError {
  const cause = (error as { cause?: { code?: string; message?: string } }).cause;
  const detail = cause?.message ?? String(error);
  if (cause?.code === 'LEVEL_LOCKED') {
    return new BackendError('in-use', `the store ${location} is in use by another process`, { cause: error });
  }
  // remove the path before matching, because a folder may have a name such as "corruption-test"
  const reason = detail.replaceAll(location, '');
  if (/no space left/i.test(reason)) {
    const advice = 'no acknowledged write is lost; free space on its file system, then try again';
    return new BackendError('unusable', `cannot open the store ${location}: ${detail}: ${advice}`, { cause: error });
  }
  if (cause?.code === 'LEVEL_CORRUPTION' || /corrupt|checksum|missing files|no such file/i.test(reason)) {
    return damagedStore(location, detail, { cause: error });
  }
  return new BackendError('unusable', `cannot open the store ${location}: ${detail}`, { cause: error });
}
