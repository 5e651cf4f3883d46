import { systemClock } from '../../../base/clock.ts';
import { GrpcStream, type GrpcStreamTarget } from '../../../wire/grpc/frames/grpc-stream.ts';
import { grpcCode } from '../../../wire/grpc/server.ts';

/** We abort a snapshot that makes no progress for this long. */
const snapshotStallMs = 30_000;

/** Sends a snapshot to a peer, on a separate connection and at the receiver's pace. */
export class OutboundSnapshot {
  readonly #stream: GrpcStream;
  /** undefined during the transfer; '' once the snapshot is durable at the peer; otherwise why the transfer failed */
  #outcome: string | undefined;
  #wake = (): void => {};
  #cancelStall = (): void => {};

  /** Opens the stream. We never half-close it, because the last frame marks the end; see snapshot-frames.ts. */
  constructor(target: GrpcStreamTarget) {
    this.#stream = new GrpcStream(target, {
      onMessage: () => {},
      onDrain: () => this.#wake(),
      onEnd: (code, text) => this.#end(code === grpcCode.ok ? '' : text || `gRPC status ${code}`),
    });
  }

  /** Sends the frames. Rejects with the peer's message if the peer refuses them. */
  async send(frames: AsyncIterable<Uint8Array>): Promise<void> {
    try {
      this.#touch();
      for await (const frame of frames) {
        if (this.#outcome !== undefined) break;
        if (!this.#stream.send(frame)) await this.#woken();
        this.#touch();
      }
      while (this.#outcome === undefined) await this.#woken();
      if (this.#outcome !== '') throw new Error(this.#outcome);
    } finally {
      this.#cancelStall();
      this.#stream.close();
    }
  }

  #touch(): void {
    this.#cancelStall();
    if (this.#outcome !== undefined) return;
    this.#cancelStall = systemClock.after(snapshotStallMs, () => this.cancel('the snapshot makes no progress'));
  }

  cancel(why: string): void {
    this.#stream.close();
    this.#end(why);
  }

  #woken(): Promise<void> {
    return new Promise((resolve) => (this.#wake = resolve));
  }

  #end(outcome: string): void {
    this.#outcome ??= outcome;
    this.#cancelStall();
    this.#wake();
  }
}
