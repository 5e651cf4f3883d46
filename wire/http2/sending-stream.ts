import { WaitingWriters } from './waiting-writers.ts';

/** writers must wait while this many bytes or more are queued */
const highBytes = 256 * 1024;

/**
 * The sending half of a stream: its flow-control window, the data that waits for the window to open, and the writers
 * that wait for the queue to drain.
 */
export class SendingStream {
  readonly id: number;
  /** the flow-control window of the stream */
  sendWindow: number;
  /** the queue of unsent data; `outboundBytes` is its size */
  outbound: Buffer[] = [];
  outboundBytes = 0;
  /** made on first use, because most streams need none */
  #writers: WaitingWriters | undefined;

  constructor(id: number, sendWindow: number) {
    this.id = id;
    this.sendWindow = sendWindow;
  }

  /** False if writers must wait for `drained`. */
  get hasRoom(): boolean {
    return this.outboundBytes < highBytes;
  }

  drained(): Promise<void> {
    return this.hasRoom ? Promise.resolve() : (this.#writers ??= new WaitingWriters()).wait();
  }

  /** Call it after the queue has shrunk. Wakes the waiting writers once the queue is below half of its limit. */
  wentOn(): void {
    if (this.outboundBytes < highBytes / 2) this.#writers?.release();
  }

  /** Drops the waiting data of a closed stream. */
  dropOutbound(): void {
    this.outbound = [];
    this.outboundBytes = 0;
    this.wentOn();
  }
}
