import type { ServedStream } from '../../http2/connection.ts';
import type { ReceivingStream } from '../../http2/frame-writer.ts';
import { SendingStream } from '../../http2/sending-stream.ts';
import type { StreamListener } from '../in-process.ts';

/** A listener that may read messages more slowly than they arrive. */
export interface CallListener extends StreamListener {
  /** the total size of unread messages; absent if the listener does not buffer messages */
  readonly backlogBytes?: number;
}

/** The client's half of one call. */
export class ClientCall extends SendingStream implements ServedStream, ReceivingStream {
  readonly listener: CallListener;
  /** when the call times out, on the monotonic clock */
  readonly deadlineMs: number;
  /** true if END_STREAM must follow the queued requests */
  endsLater = false;
  /** true once END_STREAM has been written */
  requestsEnded = false;
  owedBytes = 0;
  /** Always false: when the server finishes sending, the whole call ends, so the stream is never half-closed. */
  readonly halfClosed = false;

  constructor(id: number, listener: CallListener, deadlineMs: number, sendWindow: number) {
    super(id, sendWindow);
    this.listener = listener;
    this.deadlineMs = deadlineMs;
  }

  get backlogBytes(): number {
    return this.listener.backlogBytes ?? 0;
  }
}
