import type { MessageCodec } from '../../../wire/grpc/server.ts';

/** A response that is already encoded. The codec passes its bytes through. */
export class EncodedMessage {
  readonly parts: readonly Uint8Array[];
  constructor(parts: readonly Uint8Array[]) {
    this.parts = parts;
  }
}

/** Extends a codec to also accept encoded messages. */
export const orEncoded = <M>(codec: Required<MessageCodec<M>>): MessageCodec<M | EncodedMessage> => ({
  decode: (bytes) => codec.decode(bytes),
  encode: (message) => (message instanceof EncodedMessage ? Buffer.concat(message.parts) : codec.encode(message)),
  encodeParts: (message) => (message instanceof EncodedMessage ? message.parts : codec.encodeParts(message)),
});
