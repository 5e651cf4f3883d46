import type { Socket } from 'node:net';
import { FieldTable } from '../../wire/http2/field-table.ts';
import { frameFlag, frameType, preface } from '../../wire/http2/frame.ts';
import { FrameWriter } from '../../wire/http2/frame-writer.ts';
import type { HeaderField } from '../../wire/http2/hpack.ts';
import type { SendingStream } from '../../wire/http2/sending-stream.ts';

const noBytes = Buffer.alloc(0);

/** Writes the HTTP/2 frames of requests, each with its headers and its complete body. */
export class RequestWriter<Stream extends SendingStream> extends FrameWriter<Stream> {
  readonly #fields = new FieldTable();

  constructor(socket: Socket) {
    super(socket, (write) => void setImmediate(write));
    this.out.append(preface);
  }

  request(stream: Stream, fields: readonly HeaderField[], body: Buffer | undefined): void {
    const block = this.#fields.encode(fields, this.usesTable);
    this.head(stream.id, block, body === undefined ? frameFlag.endStream : 0);
    if (body === undefined) return;
    if (this.windows.take(stream, body.length)) this.frame(frameType.data, frameFlag.endStream, stream.id, body);
    else this.windows.queue(stream, body);
  }

  protected override sentAll(stream: Stream): void {
    this.frame(frameType.data, frameFlag.endStream, stream.id, noBytes);
  }
}
