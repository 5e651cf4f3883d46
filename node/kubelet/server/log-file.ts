/** A log in CRI's format, from a file or computed on demand. */
export interface LogFile {
  read(into: Buffer, offset: number, length: number, position: number): Promise<{ readonly bytesRead: number }>;
  stat(): Promise<{ readonly size: number; readonly ino: number }>;
  close(): Promise<void>;
}

const chunkBytes = 64 * 1024;
/** Longer lines are returned in pieces of about this length. Runtimes split lines at 16 KiB. */
const lineBytesMax = 1024 * 1024;
const newline = 0x0a;

export interface TailStart {
  readonly position: number;
  /** the number of lines from `position` to the end; fewer than requested if the file is shorter */
  readonly lines: number;
}

/** Finds where the last `count` lines start. An unfinished line at the end also counts as a line. */
export async function tailStart(file: LogFile, count: number): Promise<TailStart> {
  const { size } = await file.stat();
  if (count === 0 || size === 0) return { position: size, lines: 0 };
  const chunk = Buffer.alloc(chunkBytes);
  let found = 0;
  for (let end = size; end > 0;) {
    const from = Math.max(0, end - chunkBytes);
    const { bytesRead } = await file.read(chunk, 0, end - from, from);
    for (let at = bytesRead - 1; at >= 0; at--) {
      // a trailing newline does not start a new line
      if (chunk[at] !== newline || from + at === size - 1) continue;
      if (++found === count) return { position: from + at + 1, lines: count };
    }
    end = from;
  }
  return { position: 0, lines: found + 1 };
}

/** Divides chunks into complete lines. `rest` returns the unfinished line at the end. */
export class LineSplitter {
  #rest: Buffer = Buffer.alloc(0);

  split(chunk: Buffer): Buffer[] {
    const bytes = Buffer.concat([this.#rest, chunk]);
    const lines: Buffer[] = [];
    let from = 0;
    for (let at = bytes.indexOf(newline); at >= 0; at = bytes.indexOf(newline, from)) {
      lines.push(bytes.subarray(from, at));
      from = at + 1;
    }
    this.#rest = bytes.subarray(from);
    if (this.#rest.length > lineBytesMax) lines.push(...this.rest());
    return lines;
  }

  rest(): Buffer[] {
    const rest = this.#rest;
    this.#rest = Buffer.alloc(0);
    return rest.length === 0 ? [] : [rest];
  }
}

/** Reads a file that grows. */
export class LineReader {
  readonly #file: LogFile;
  readonly #chunk = Buffer.alloc(chunkBytes);
  readonly #splitter = new LineSplitter();
  #offset: number;

  constructor(file: LogFile, start: number) {
    this.#file = file;
    this.#offset = start;
  }

  /** Returns the next complete lines, or undefined at the current end of the file. */
  async next(): Promise<Buffer[] | undefined> {
    const { bytesRead } = await this.#file.read(this.#chunk, 0, chunkBytes, this.#offset);
    if (bytesRead === 0) return undefined;
    this.#offset += bytesRead;
    return this.#splitter.split(this.#chunk.subarray(0, bytesRead));
  }

  rest(): Buffer[] {
    return this.#splitter.rest();
  }
}
