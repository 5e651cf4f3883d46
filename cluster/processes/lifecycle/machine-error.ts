import { messageOf } from '../../../base/message-of.ts';
import { DiskError } from '../../../raft/runtime/disk/disk-error.ts';
import { ApiError } from '../../../client/types.ts';
import { UserError } from '../../../base/user-error.ts';

/** Explanations of the operating system's error codes for files and folders, with the next step for the user. */
const fileFaults: Readonly<Record<string, readonly [what: string, next: string]>> = {
  ENOSPC: [
    'the disk is full',
    'Free space there (`df -h` shows the free bytes, `df -i` the free inodes), then try again',
  ],
  EDQUOT: ['the disk quota is exceeded', 'Free space or raise the quota, then try again'],
  EROFS: ['its file system is read-only', 'Mount it read-write, or use another folder'],
  EACCES: ['this user has no access to it', 'Change its owner or mode, or use another folder'],
  EPERM: ['this user is not allowed to change it', 'Change its owner or mode, or use another folder'],
  ENOTDIR: ['part of this path is a file, but must be a folder', 'Move that file away, or use another folder'],
  EEXIST: ['this is a file, but must be a folder', 'Move that file away, or use another folder'],
  EISDIR: ['this is a folder, but must be a file', 'Use the path of a file'],
  ENOENT: ['there is no such file or folder', 'Check the path'],
  EIO: ['the disk reports an input/output error', 'Check the disk, or use a folder on another disk'],
  ELOOP: ['its symbolic links form a loop', 'Fix the links, or use another folder'],
  ENAMETOOLONG: ['the path is too long', 'Use a folder with a shorter path'],
};

const limitFaults: Readonly<Record<string, string>> = {
  EMFILE: 'this process has reached its limit of open files. Raise the limit with `ulimit -n 65536`, then try again',
  ENFILE: 'the machine has reached its limit of open files. End other programs, or raise fs.file-max, then try again',
  ENOMEM: 'the machine is out of memory. End other programs, then try again',
  EAGAIN: 'this user has reached the limit of processes. End some, or raise the limit with `ulimit -u`, then try again',
};

/** The errors of a native module that is missing or does not fit this version of Node.js. */
const nativeFault = /No native build was found|was compiled against a different Node\.js version|ERR_DLOPEN_FAILED/;
const nativeModules = ['classic-level', 'bcrypt'] as const;

function nativeModuleText(error: NodeJS.ErrnoException): string | undefined {
  const text = `${error.code ?? ''} ${error.message}`;
  const name = nativeModules.find((module) => text.includes(module));
  if (error.code === 'MODULE_NOT_FOUND' && name !== undefined) {
    return `the package ${name} is missing. Install Kuorum again, without npm's option --omit`;
  }
  if (!nativeFault.test(text)) return undefined;
  return (
    `${name ?? 'a native module'} has no build that runs with Node.js ${process.versions.node} on ${process.platform}-${process.arch}. ` +
    'Build it in a checkout of Kuorum, with Python and a C++ compiler: `npm ci && npm rebuild`'
  );
}

function systemText(error: NodeJS.ErrnoException & { dest?: string }): string | undefined {
  const { code = '', path, dest } = error;
  if (limitFaults[code] !== undefined) return limitFaults[code];
  const fault = fileFaults[code];
  if (fault === undefined || error.syscall === undefined) return undefined;
  // a write error carries no path
  const where = path ?? dest;
  return `${where === undefined ? '' : `${where}: `}${fault[0]}. ${fault[1]}`;
}

/**
 * Explains machine errors such as a full disk, an inaccessible folder or a native module that does not load, and gives
 * the user the next step. Undefined for other errors, which need their stack trace.
 */
export function machineErrorText(error: unknown): string | undefined {
  if (!(error instanceof Error)) return undefined;
  if (error instanceof DiskError) return error.message;
  const own = nativeModuleText(error) ?? systemText(error);
  return own ?? (error.cause === undefined ? undefined : machineErrorText(error.cause));
}

/** Node.js' form of these errors: `ENOTDIR: not a directory, mkdir '/a/b'`. */
const rawError = /\b(E[A-Z]{2,}): [^,\n]*, \w+(?: '([^']*)')?(?: -> '[^']*')?/g;

/** Replaces raw system errors (ENOSPC, …) in a message with explanations. Omits a path that was already named. */
export const explainSystemErrors = (message: string): string =>
  message.replace(rawError, (raw, code: string, path: string | undefined, offset: number) => {
    const fault = fileFaults[code];
    if (fault === undefined) return raw;
    const isNamed = path === undefined || message.slice(0, offset).includes(path);
    return `${isNamed ? '' : `${path}: `}${fault[0]} (${code}). ${fault[1]}`;
  });

/** Returns the text of an error for the user. It has a stack trace only if this program may be at fault. */
export function readableErrorText(error: unknown): string {
  if (error instanceof UserError) return explainSystemErrors(error.message);
  if (error instanceof ApiError) return error.message;
  // compare the name, because importing the class would load the YAML parser in every process
  if (error instanceof Error && error.name === 'KubeconfigError') return error.message;
  return machineErrorText(error) ?? (error instanceof Error ? (error.stack ?? error.message) : messageOf(error));
}
