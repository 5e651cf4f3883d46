/** A list of more bytes is sent in parts, uncompressed, because joining and compressing it costs time and memory. */
export const wholeBytesMax = 32 * 1024 * 1024;

/** A streamed body, for watches and logs. */
export interface ReplyStream {
  /** the bytes that the client has not read yet. The buffer is unbounded, so each writer must limit it */
  readonly pendingBytes: number;
  /** true if the client gets each write as a separate message, so writes must not be merged */
  readonly isMessages?: boolean;
  write(chunk: Uint8Array | string): void;
  /** resolves when the client has read most of the data, or has disconnected */
  drained(): Promise<void>;
  end(): void;
  /** aborted when the client disconnects or the server shuts down */
  readonly signal: AbortSignal;
}

export interface Reply {
  readonly sent: boolean;
  /** the HTTP status after sending; 0 before */
  readonly code: number;
  /** sets a response header; the name must be lower case, and the value has one character for each byte */
  header(name: string, value: string | readonly string[]): void;
  /** adds a `Warning: 299 - "text"` header (each text once) */
  warn(text: string): void;
  /** Sends a body, compressed if it is large and the client accepts that. Do not modify its buffers afterwards. */
  send(code: number, contentType: string, body: string | Uint8Array | readonly Uint8Array[]): void;
  json(code: number, value: unknown): void;
  /** an empty `contentType` sends no such header */
  stream(code: number, contentType: string): ReplyStream;
  /** true if the client accepts gzip; a handler that streams its body must compress it itself */
  readonly takesGzip?: boolean;
  /** true if the body can be sent in parts, because no `observe` callback needs it whole */
  readonly takesParts?: boolean;
  /** resolves when the client has read the whole response, or has disconnected */
  readonly taken: Promise<void>;
  /** aborts a response that has begun, so that the client can tell that it is incomplete */
  cut(): void;
  /** calls `onAnswer` at the start of the response; `body` is undefined for a streamed response */
  observe?(onAnswer: (code: number, contentType: string, body: Uint8Array | undefined) => void): void;
}

const unreadBytesMax = 1024 * 1024;

/** Copies a body to the client, with backpressure. The caller must end the stream, even after an error. */
export async function copyBody(body: AsyncIterable<Uint8Array>, stream: ReplyStream): Promise<void> {
  for await (const chunk of body) {
    stream.write(chunk);
    if (stream.pendingBytes > unreadBytesMax) await stream.drained();
  }
}
