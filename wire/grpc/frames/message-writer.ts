import { defaultFrameBytes, frameType } from '../../http2/frame.ts';
import { FrameWriter } from '../../http2/frame-writer.ts';
import type { SendingStream } from '../../http2/sending-stream.ts';
import { prefixBytes } from './message-assembler.ts';

/** Writes messages, each in one frame if the flow-control window allows it. */
export abstract class MessageWriter<Stream extends SendingStream> extends FrameWriter<Stream> {
  /**
   * Returns true if it sent the message in one frame with these flags.
   * Otherwise the message is queued, and `sentAll` is called once it is sent.
   */
  protected message(stream: Stream, parts: readonly Uint8Array[], flags: number): boolean {
    let length = 0;
    for (const part of parts) length += part.length;
    const total = length + prefixBytes;
    const hasRoom = this.windows.take(stream, total);
    if (hasRoom) {
      this.out.frameHeader(total, frameType.data, flags, stream.id);
      this.out.messagePrefix(length);
      for (const part of parts) this.out.append(part);
    } else {
      const prefix = Buffer.alloc(prefixBytes);
      prefix.writeUInt32BE(length, 1);
      // join a small message, because each queued part takes a frame of its own
      const queued = total <= defaultFrameBytes ? [Buffer.concat([prefix, ...parts])] : [prefix, ...parts];
      for (const part of queued) if (part.length > 0) this.windows.queue(stream, part);
    }
    this.flushSoon();
    return hasRoom;
  }
}
