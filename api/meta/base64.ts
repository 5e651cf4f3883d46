/** Base64, which is how JSON represents Go's `[]byte` fields. */
import protobuf from 'protobufjs/minimal.js';

const encoder = new TextEncoder();

export const bytesToBase64 = (bytes: Uint8Array): string =>
  Buffer.from(bytes.buffer, bytes.byteOffset, bytes.length).toString('base64');

export const utf8ToBase64 = (text: string): string => bytesToBase64(encoder.encode(text));

export function base64ToBytes(text: string): Uint8Array {
  const bytes = new Uint8Array(protobuf.util.base64.length(text));
  // Buffer is much faster, but skips invalid characters. The slow decoder throws for them
  if (text.length < 1024 || Buffer.from(bytes.buffer).write(text, 'base64') < bytes.length)
    protobuf.util.base64.decode(text, bytes, 0);
  return bytes;
}

/** Returns the decoded length of a base64 string. */
export const base64Length = (text: string): number => protobuf.util.base64.length(text);
