import { startTimeout } from '../../base/time/timeout.ts';
import { grpcCode, GrpcError } from '../../wire/grpc/server.ts';
import type { EtcdTransport } from './etcd-transport.ts';

/** A call's timeout is extended if etcd sent this many bytes during it. Ping replies alone stay below this amount. */
const busyBytes = 16 * 1024;
/** The upload speed, 1 Mbit/s. We must assume one, because we cannot see how much of a request has been sent. */
const sentBytesPerMs = 125;

/**
 * Makes unary gRPC calls whose timeout does not count the transfer time. On a slow link, a large page of a list takes
 * long to arrive, and delays the responses behind it.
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
