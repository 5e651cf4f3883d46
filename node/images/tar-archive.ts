import { encodeHeader, endOfArchive, paddingOf, type TarHeader } from './tar-format.ts';

export interface ArchiveEntry extends Partial<Omit<TarHeader, 'size'>> {
  readonly path: string;
  readonly content?: string | Buffer;
}

const defaults = {
  uid: 0,
  gid: 0,
  mtime: 1_000_000,
  linkPath: '',
  deviceMajor: 0,
  deviceMinor: 0,
  attributes: new Map<string, string>(),
};

/** Returns a tar archive with exactly these entries, even invalid ones. Names that end with `/` are folders. */
export function tarOf(...entries: readonly ArchiveEntry[]): Buffer {
  const blocks = entries.flatMap(({ content = '', ...entry }) => {
    const bytes = Buffer.from(content);
    const type = entry.path.endsWith('/') ? '5' : '0';
    const header = { ...defaults, type, mode: type === '5' ? 0o755 : 0o644, ...entry, size: bytes.length };
    return [...encodeHeader(header), bytes, Buffer.alloc(paddingOf(bytes.length))];
  });
  return Buffer.concat([...blocks, endOfArchive]);
}
