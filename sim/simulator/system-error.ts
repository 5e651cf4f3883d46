const errorTexts: Readonly<Record<string, string>> = {
  EIO: 'i/o error',
  ENOSPC: 'no space left on device',
  ENOENT: 'no such file or directory',
  EBADF: 'bad file descriptor',
};
export const systemError = (code: string, operation: string, path: string): Error =>
  Object.assign(new Error(`${code}: ${errorTexts[code]}, ${operation} '${path}'`), { code, path });
