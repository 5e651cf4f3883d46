import type { ServerResponse } from 'node:http';
import type { Socket } from 'node:net';
import { systemClock } from '../../base/clock.ts';
import { InFlight } from '../../base/in-flight.ts';

export type AnswerHeaders = Readonly<Record<string, string | readonly string[]>>;

/** The destination to which a response is written. It hides whether the client uses HTTP/1.1 or HTTP/2. */
export interface Outlet {
  /** false if the client has disconnected or the response has begun */
  readonly canWriteHead: boolean;
  writeHead(code: number, headers: AnswerHeaders): void;
  /** Sends the headers now, before there is a body. */
  flushHead(): void;
  /** Writes a part of the body. Do not change the bytes afterwards. */
  write(piece: Uint8Array | string): void;
  end(last?: Uint8Array): void;
  /** the number of written bytes that the client has not read yet */
  readonly pendingBytes: number;
  /** the time since which data has been pending and the client has read nothing; undefined if nothing is pending */
  readonly waitsSinceMs: number | undefined;
  /** Resolves when the client has read most of the data, or has disconnected. */
  drained(): Promise<void>;
  /** Aborts the response in a way that tells the client that the response is incomplete. */
  cut(): void;
  /**
   * Calls `listener` once the client has read everything or has disconnected, even if that happened before this call.
   */
  onceOver(listener: () => void): void;
}

/**
 * The unfinished responses of each connection. We track them because, when a connection with pipelined requests closes,
 * Node.js emits `close` only on the first response.
 */
const openAnswers = new WeakMap<Socket, InFlight<ResponseOutlet, () => void>>();

function openAnswersOf(socket: Socket): InFlight<ResponseOutlet, () => void> {
  const known = openAnswers.get(socket);
  if (known !== undefined) return known;
  const answers = new InFlight<ResponseOutlet, () => void>();
  openAnswers.set(socket, answers);
  socket.once('close', () => [...answers.values()].forEach((end) => end()));
  return answers;
}

/** An outlet for Node's HTTP/1.1 responses. */
export class ResponseOutlet implements Outlet {
  readonly #raw: ServerResponse;
  readonly #socket: Socket;
  /** undefined once the response is over */
  #onOver: Set<() => void> | undefined = new Set();
  #waiting = 0;
  #progressMs = 0;

  constructor(raw: ServerResponse, socket: Socket) {
    this.#raw = raw;
    this.#socket = socket;
    const answers = openAnswersOf(socket);
    const end = (): void => {
      const listeners = this.#onOver ?? [];
      this.#onOver = undefined;
      answers.delete(this);
      for (const listener of listeners) listener();
    };
    answers.set(this, end);
    raw.once('close', end);
    if (socket.destroyed) end();
  }

  get canWriteHead(): boolean {
    return this.#onOver !== undefined && !this.#raw.headersSent;
  }

  get pendingBytes(): number {
    return this.#raw.writableLength;
  }

  get waitsSinceMs(): number | undefined {
    return this.#waiting > 0 ? this.#progressMs : undefined;
  }

  writeHead(code: number, headers: AnswerHeaders): void {
    try {
      this.#raw.writeHead(code, headers as Record<string, string | string[]>);
    } catch (error) {
      this.cut(); // otherwise the client would wait forever
      throw error;
    }
  }

  flushHead(): void {
    // Node.js ignores writes to a response that has no body, so it would never send the headers
    if (this.#raw.req.method === 'HEAD') return this.end();
    // `flushHeaders` encodes the headers as UTF-8, which corrupts bytes above 127
    this.#raw.write('', 'latin1');
  }

  write(piece: Uint8Array | string): void {
    if (this.#raw.writableEnded) return; // Node.js would raise an uncaught error
    this.#wrotePiece();
    this.#raw.write(piece, this.#tookPiece);
  }

  end(last?: Uint8Array): void {
    this.#wrotePiece();
    this.#raw.end(last);
  }

  /** Counts a written piece as pending, until `#tookPiece` reports that the socket has sent it. */
  #wrotePiece(): void {
    if (this.#waiting++ === 0) this.#progressMs = systemClock.monotonicMs();
  }

  readonly #tookPiece = (): void => {
    this.#waiting--;
    this.#progressMs = systemClock.monotonicMs();
  };

  drained(): Promise<void> {
    const raw = this.#raw;
    if (!raw.writableNeedDrain) return Promise.resolve();
    return new Promise((resolve) => {
      const done = (): void => {
        raw.off('drain', done);
        this.#onOver?.delete(done);
        resolve();
      };
      raw.once('drain', done);
      this.onceOver(done);
    });
  }

  cut(): void {
    // a response to HEAD ends with its headers, so the connection may already carry the next request
    if (this.#raw.req.method === 'HEAD' && this.#raw.writableFinished) return;
    this.#socket.destroy();
  }

  onceOver(listener: () => void): void {
    if (this.#onOver === undefined) queueMicrotask(listener);
    else this.#onOver.add(listener);
  }
}
