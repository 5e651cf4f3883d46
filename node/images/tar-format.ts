import { ImageError } from './image-error.ts';

export const blockBytes = 512;
/** The size limit for an entry's long names and extended attributes. It is far above what file systems accept. */
export const extensionBytesMax = 1024 * 1024;

/** An entry's header with its extensions. Strings are latin1, so that names in any encoding keep their bytes. */
export interface TarHeader {
  readonly path: string;
  /** the type flag of POSIX: '0' file, '1' hard link, '2' symbolic link, '3' and '4' devices, '5' folder, '6' FIFO */
  readonly type: string;
  readonly mode: number;
  readonly uid: number;
  readonly gid: number;
  readonly size: number;
  /** seconds since 1970 */
  readonly mtime: number;
  readonly linkPath: string;
  readonly deviceMajor: number;
  readonly deviceMinor: number;
  readonly attributes: ReadonlyMap<string, string>;
}

const invalid = (message: string): ImageError => new ImageError('invalid', message);

function text(block: Buffer, start: number, length: number): string {
  const field = block.subarray(start, start + length);
  const end = field.indexOf(0);
  return field.toString('latin1', 0, end < 0 ? length : end);
}

/** Reads octal digits, or GNU's base 256 for larger numbers. */
function number(block: Buffer, start: number, length: number): number {
  const first = block[start] ?? 0;
  if ((first & 0x80) === 0) {
    const digits = text(block, start, length).trim();
    if (!/^[0-7]*$/.test(digits)) throw invalid(`malformed number in a tar header: ${JSON.stringify(digits)}`);
    return digits === '' ? 0 : parseInt(digits, 8);
  }
  const value = BigInt(`0x${block.toString('hex', start, start + length)}`);
  const signed = BigInt.asIntN(length * 8, first === 0xff ? value : value & ~(0x80n << BigInt(8 * (length - 1))));
  const result = Number(signed);
  if (!Number.isSafeInteger(result)) throw invalid('a number in a tar header is too large');
  return result;
}

export const isZeroBlock = (block: Buffer): boolean => block.every((byte) => byte === 0);

function checksum(block: Buffer): number {
  let sum = 0;
  // the bytes of the checksum field are summed as if they were spaces
  for (let i = 0; i < blockBytes; i++) sum += i >= 148 && i < 156 ? 0x20 : (block[i] ?? 0);
  return sum;
}

/** Reads a header block without extensions. */
export function parseBlock(block: Buffer): TarHeader {
  if (parseInt(text(block, 148, 8), 8) !== checksum(block))
    throw invalid('not a tar archive, or a damaged one: wrong checksum');
  const isPosix = text(block, 257, 6) === 'ustar' && block[262] === 0;
  const prefix = isPosix ? text(block, 345, 155) : '';
  const name = text(block, 0, 100);
  const type = String.fromCharCode(block[156] || 0x30);
  return {
    path: prefix === '' ? name : `${prefix}/${name}`,
    type: type === '7' ? '0' : type,
    mode: number(block, 100, 8) & 0o7777,
    uid: number(block, 108, 8),
    gid: number(block, 116, 8),
    size: number(block, 124, 12),
    mtime: number(block, 136, 12),
    linkPath: text(block, 157, 100),
    deviceMajor: number(block, 329, 8),
    deviceMinor: number(block, 337, 8),
    attributes: new Map(),
  };
}

/**
 * Reads the records of a POSIX extended header, such as `27 path=some/long/name\n`. 27 is the length of the whole
 * record.
 */
export function parseRecords(content: Buffer): Map<string, string> {
  const records = new Map<string, string>();
  for (let at = 0; at < content.length && content[at] !== 0;) {
    const space = content.indexOf(0x20, at);
    const length = Number(content.toString('latin1', at, space));
    const equals = content.indexOf(0x3d, space);
    const end = at + length;
    if (
      space < 0 ||
      !(length > 0) ||
      end > content.length ||
      equals < 0 ||
      equals >= end ||
      content[end - 1] !== 0x0a
    ) {
      throw invalid('malformed extended header in a tar archive');
    }
    records.set(content.toString('latin1', space + 1, equals), content.toString('latin1', equals + 1, end - 1));
    at = end;
  }
  return records;
}

const attributePrefix = 'SCHILY.xattr.';

function integer(value: string, what: string): number {
  const result = Math.floor(Number(value));
  if (value === '' || !Number.isSafeInteger(result)) throw invalid(`malformed ${what} in a tar archive: ${value}`);
  return result;
}

/** Applies the records of an extended header to a header. */
export function withRecords(header: TarHeader, records: ReadonlyMap<string, string>): TarHeader {
  const attributes = new Map<string, string>();
  for (const [key, value] of records) {
    if (key.startsWith('GNU.sparse.')) throw invalid('the archive stores sparse files, which are not supported');
    if (key.startsWith(attributePrefix)) attributes.set(key.slice(attributePrefix.length), value);
  }
  const numberOf = (key: 'uid' | 'gid' | 'size' | 'mtime'): number => {
    const value = records.get(key);
    return value === undefined ? header[key] : integer(value, key);
  };
  const path = records.get('path') ?? header.path;
  return {
    ...header,
    path,
    // pre-POSIX archives mark a folder with a trailing slash in its name
    type: header.type === '0' && path.endsWith('/') ? '5' : header.type,
    linkPath: records.get('linkpath') ?? header.linkPath,
    uid: numberOf('uid'),
    gid: numberOf('gid'),
    size: numberOf('size'),
    mtime: numberOf('mtime'),
    attributes,
  };
}

function putNumber(block: Buffer, start: number, length: number, value: number): void {
  if (value >= 0 && value < 8 ** (length - 1)) {
    block.write(value.toString(8).padStart(length - 1, '0'), start, 'latin1');
    return;
  }
  const bits = BigInt.asUintN(length * 8, BigInt(value)) | (0x80n << BigInt(8 * (length - 1)));
  block.write(bits.toString(16).padStart(length * 2, '0'), start, 'hex');
}

function encodeBlock(header: Omit<TarHeader, 'attributes'>): Buffer {
  const block = Buffer.alloc(blockBytes);
  block.write(header.path.slice(0, 100), 0, 'latin1');
  putNumber(block, 100, 8, header.mode);
  putNumber(block, 108, 8, header.uid);
  putNumber(block, 116, 8, header.gid);
  putNumber(block, 124, 12, header.size);
  putNumber(block, 136, 12, header.mtime);
  block.write(header.type, 156, 'latin1');
  block.write(header.linkPath.slice(0, 100), 157, 'latin1');
  block.write('ustar\x0000', 257, 'latin1');
  putNumber(block, 329, 8, header.deviceMajor);
  putNumber(block, 337, 8, header.deviceMinor);
  block.write(`${checksum(block).toString(8).padStart(6, '0')}\0 `, 148, 'latin1');
  return block;
}

export const paddingOf = (size: number): number => (blockBytes - (size % blockBytes)) % blockBytes;

function extension(type: string, content: string): Buffer[] {
  const size = content.length;
  const plain = { mode: 0, uid: 0, gid: 0, mtime: 0, linkPath: '', deviceMajor: 0, deviceMinor: 0 };
  const padded = Buffer.alloc(size + paddingOf(size));
  padded.write(content, 'latin1');
  return [encodeBlock({ ...plain, path: '././@LongLink', type, size }), padded];
}

function record(key: string, value: string): string {
  const rest = ` ${key}=${value}\n`;
  let length = rest.length + 1;
  while (String(length).length + rest.length !== length) length = String(length).length + rest.length;
  return `${length}${rest}`;
}

/**
 * Encodes one entry's header as blocks that GNU tar will read. Long names go into GNU's long-name entries, because GNU
 * tar would convert a name in a POSIX extended header to the locale's character set.
 */
export function encodeHeader(header: TarHeader): Buffer[] {
  const blocks: Buffer[] = [];
  const records = [...header.attributes].map(([key, value]) => record(`${attributePrefix}${key}`, value));
  if (records.length > 0) blocks.push(...extension('x', records.join('')));
  if (header.linkPath.length > 100) blocks.push(...extension('K', `${header.linkPath}\0`));
  if (header.path.length > 100) blocks.push(...extension('L', `${header.path}\0`));
  blocks.push(encodeBlock(header));
  return blocks;
}

export const endOfArchive = Buffer.alloc(2 * blockBytes);
