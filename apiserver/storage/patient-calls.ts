import { startTimeout } from '../../base/time/timeout.ts';
import { grpcCode, GrpcError } from '../../wire/grpc/server.ts';
import type { EtcdTransport } from './etcd-transport.ts';

/** The timeout restarts if the etcd member sent this many bytes during it. Responses to pings are far smaller. */
const busyBytes = 16 * 1024;
/** The assumed upload speed, 1 Mbit/s. We cannot see how much of a request has reached the server. */
const sentBytesPerMs = 125;

/**
 * Makes unary calls over a network. Their timeout excludes the transfer time: on a slow link, a large page takes long
 * to arrive, and delays the responses behind it.
 */
export class TransferAwareCalls {
  readonly #transport: EtcdTransport;
  /** the total size of the requests that still await a response */
  #requestBytes = 0;

  constructor(transport: EtcdTransport) {
    this.#transport = transport;
  }

  unary(path: string, request: Uint8Array, timeoutMs: number): Promise<Uint8Array> {
    this.#requestBytes += request.length;
    let cancelTimer = (): void => {};
    return new Promise<Uint8Array>((resolve, reject) => {
      let answer: Uint8Array | undefined;
      const stream = this.#transport.stream(
        path,
        {},
        {
          message: (bytes) => void (answer = bytes),
          ended: (error) => {
            if (error === undefined && answer !== undefined) resolve(answer);
            else reject(error ?? new GrpcError(grpcCode.internal, 'the server ended the call without a response'));
          },
        },
      );
      const wait = (): void => {
        const before = this.#transport.receivedBytes ?? 0;
        cancelTimer = startTimeout(timeoutMs + this.#requestBytes / sentBytesPerMs, () => {
          if ((this.#transport.receivedBytes ?? 0) - before >= busyBytes) return wait();
          reject(new GrpcError(grpcCode.deadlineExceeded, 'no answer in time'));
          stream.cancel();
        });
      };
      wait();
      stream.write(request);
      stream.end();
    }).finally(() => {
      cancelTimer();
      this.#requestBytes -= request.length;
    });
  }
}
