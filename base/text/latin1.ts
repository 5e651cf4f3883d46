// oxlint-disable-next-line typescript/unbound-method
const { latin1Slice } = Buffer.prototype as { latin1Slice(this: Uint8Array, start: number, end: number): string };

/** Returns a string with one character per byte. Making a Buffer of the bytes first would take three times as long. */
export const latin1Of = (bytes: Uint8Array): string => latin1Slice.call(bytes, 0, bytes.length);
