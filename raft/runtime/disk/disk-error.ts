import { messageOf } from '../../../base/message-of.ts';

/** The error of a file operation. Its message says what to do next. */
export class DiskError extends Error {
  override name = 'DiskError';
  readonly file: string;
  readonly operation: string;
  /** errno's name (ENOSPC, EIO, ...), or '' */
  readonly code: string;

  constructor(operation: string, file: string, cause: unknown) {
    const code = (cause as NodeJS.ErrnoException | undefined)?.code ?? '';
    const text = messageOf(cause);
    super(
      `${operation} of ${file} failed: ${meaning[code] ?? text} (${code || 'no errno'}). ${advice[code] ?? generalAdvice}`,
      {
        cause,
      },
    );
    this.file = file;
    this.operation = operation;
    this.code = code;
  }
}

/** Runs a file operation, and turns its error into a DiskError. */
export async function withDiskError<T>(operation: string, file: string, action: () => Promise<T>): Promise<T> {
  try {
    return await action();
  } catch (error) {
    throw new DiskError(operation, file, error);
  }
}

const meaning: Readonly<Record<string, string>> = {
  ENOSPC: 'no space left on device',
  EDQUOT: 'disk quota exceeded',
  EIO: 'input/output error',
  EROFS: 'the file system is read-only',
  EACCES: 'permission denied',
  EPERM: 'operation not permitted',
  EMFILE: 'too many open files',
  ENOENT: 'no such file or directory',
};

const generalAdvice =
  'Writes after the last successful sync were never acknowledged. Repair the disk, then start the member again.';
const advice: Readonly<Record<string, string>> = {
  ENOSPC: 'No acknowledged write is lost. Free space on the file system, then start the member again.',
  EDQUOT: 'No acknowledged write is lost. Raise the quota or free some space, then start the member again.',
  EACCES: 'Give the user of this process read and write access to that path, then start the member again.',
  EPERM: 'Give the user of this process read and write access to that path, then start the member again.',
  EROFS: 'Mount the file system read-write, then start the member again.',
  EMFILE: 'Raise the limit of open files (ulimit -n), then start the member again.',
  ENOENT: 'The data directory was removed or replaced while the member ran. Restore it, or replace the member.',
};

/** True if the system refused a file operation. Such an error says nothing about the data, unlike a missing file. */
export function isAccessError(error: unknown): boolean {
  const { code = '' } = error as NodeJS.ErrnoException;
  return /^E[A-Z]+$/.test(code) && code !== 'ENOENT' && code !== 'ENOTDIR';
}

/** The file's content is damaged, so the member must not start from it. */
export class CorruptFileError extends Error {
  override name = 'CorruptFileError';
  readonly file: string;
  readonly offset: number;
  readonly what: string;

  constructor(file: string, offset: number, what: string) {
    super(
      `${file} is corrupt at byte ${offset}: ${what}. The member does not start from it: restore the file from a copy, ` +
        'or remove this member from the cluster, empty its data directory and add it again.',
    );
    this.file = file;
    this.offset = offset;
    this.what = what;
  }
}

/** The data directory is intact, but belongs to another member. */
export class WrongDataDirError extends Error {
  override name = 'WrongDataDirError';
}
