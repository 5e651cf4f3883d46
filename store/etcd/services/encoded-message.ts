import type { MessageCodec } from '../../../wire/grpc/server.ts';

/** A response that is already encoded. The codec passes its bytes through. */
export class EncodedMessage {
  readonly bytes: Uint8Array;
  constructor(bytes: Uint8Array) {
    this.bytes = bytes;
  }
}

/** Extends a codec to also accept encoded messages. */
export const orEncoded = <M>(codec: MessageCodec<M>): MessageCodec<M | EncodedMessage> => ({
  decode: (bytes) => codec.decode(bytes),
  encode: (message) => (message instanceof EncodedMessage ? message.bytes : codec.encode(message)),
});
