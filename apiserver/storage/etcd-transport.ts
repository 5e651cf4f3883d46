/** A failed call with gRPC's code and the server's message. */
export interface CallFailure extends Error {
  readonly code: number;
  /** true if the member has not received the call */
  readonly unsent?: boolean;
}

export const isCallFailure = (error: unknown): error is CallFailure =>
  error instanceof Error && typeof (error as Partial<CallFailure>).code === 'number';

export interface StreamListener {
  message(bytes: Uint8Array): void;
  /** called once, when the stream ends; `error` is undefined if the stream ended normally */
  ended(error: Error | undefined): void;
}

export interface EtcdStream {
  write(request: Uint8Array): void;
  /** closes the request side of the stream */
  end(): void;
  /** cancels the call; the listener gets no more events */
  cancel(): void;
}

/**
 * Sends calls of the etcd v3 API to one member: over gRPC, or directly to its methods if it runs in this process.
 * Requests and responses are protobuf messages.
 */
export interface EtcdTransport {
  /** the number of bytes received from the member; absent for a member in this process */
  readonly receivedBytes?: number;
  /** rejects with a CallFailure */
  unary(path: string, request: Uint8Array, timeoutMs: number): Promise<Uint8Array>;
  stream(path: string, metadata: Record<string, string>, listener: StreamListener): EtcdStream;
  /** ends all running calls */
  close(): void;
}
