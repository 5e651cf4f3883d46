import type { Socket } from 'node:net';
import { frameFlag, frameType, preface } from '../../http2/frame.ts';
import type { ClientCall } from './client-call.ts';
import { MessageWriter } from './message-writer.ts';

const noBytes = Buffer.alloc(0);

/** Writes a client's gRPC requests as HTTP/2 frames. */
export class ClientWriter extends MessageWriter<ClientCall> {
  constructor(socket: Socket, soon: (action: () => void) => void) {
    super(socket, soon);
    this.out.append(preface);
  }

  begin(call: ClientCall, headerBlock: Buffer): void {
    this.head(call.id, headerBlock);
  }

  /** `last` means that no more requests follow. */
  send(call: ClientCall, request: Uint8Array, last: boolean): void {
    const wasSent = this.message(call, [request], last ? frameFlag.endStream : 0);
    if (!last) return;
    if (wasSent) call.requestsEnded = true;
    else this.end(call);
  }

  end(call: ClientCall): void {
    if (call.outbound.length > 0) call.endsLater = true;
    else this.#writeEnd(call);
  }

  protected override sentAll(call: ClientCall): void {
    if (call.endsLater) this.#writeEnd(call);
  }

  #writeEnd(call: ClientCall): void {
    if (call.requestsEnded) return;
    call.requestsEnded = true;
    this.frame(frameType.data, frameFlag.endStream, call.id, noBytes);
  }
}
