import type { Socket } from 'node:net';
import { Duplex } from 'node:stream';

/**
 * Drops a Content-Length header that repeats the previous one's value. Passes the rest of the response through,
 * including Content-Length headers with different values.
 */
class HeadFilter {
  readonly #lineBytesMax: number;
  /** an incomplete line from the previous chunk */
  #rest = '';
  /** the response's status code; undefined until the status line has arrived */
  #status: string | undefined;
  #length: string | undefined;
  #isDone = false;

  constructor(lineBytesMax: number) {
    this.#lineBytesMax = lineBytesMax;
  }

  push(chunk: Buffer): Buffer {
    if (this.#isDone) return chunk;
    const parts = chunk.toString('latin1').split(/(?<=\n)/);
    const kept = parts.map((part) => {
      if (this.#isDone) return part;
      const line = this.#rest + part;
      // stop filtering if the line is too long or the input is not HTTP; Node.js's parser then rejects it
      this.#isDone = line.length > this.#lineBytesMax || (this.#status === undefined && !/^[H\r\n]/.test(line));
      const isWhole = this.#isDone || part.endsWith('\n');
      this.#rest = isWhole ? '' : line;
      return isWhole && this.#keeps(line) ? line : '';
    });
    return Buffer.from(kept.join(''), 'latin1');
  }

  #keeps(line: string): boolean {
    if (this.#status === undefined) {
      this.#status = line.split(' ')[1];
    } else if (line.trim() === '') {
      // more headers follow an interim response such as 100 Continue
      this.#isDone ||= !this.#status.startsWith('1');
      this.#status = undefined;
      this.#length = undefined;
    } else if (/^content-length:/i.test(line)) {
      const length = line.slice(line.indexOf(':') + 1).trim();
      if (length === this.#length) return false;
      this.#length = length;
    }
    return true;
  }
}

/**
 * Go accepts a response with several equal Content-Length headers, and Node.js does not.
 * Returns a connection that passes on only the first of these headers.
 */
export function withSingleLength(socket: Socket, headBytesMax: number): Duplex {
  const filter = new HeadFilter(headBytesMax);
  const filtered = new Duplex({
    read: () => void socket.resume(),
    write: (chunk: Buffer, _encoding, done) => void socket.write(chunk, () => done()),
    final: (done) => void socket.end(done),
    destroy(error, done) {
      socket.destroy();
      done(error);
    },
  });
  socket.on('data', (chunk: Buffer) => filtered.push(filter.push(chunk)) || socket.pause());
  socket.on('end', () => filtered.push(null));
  socket.on('error', (error) => filtered.destroy(error));
  return filtered;
}
