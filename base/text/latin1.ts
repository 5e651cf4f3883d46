// oxlint-disable-next-line typescript/unbound-method
const { latin1Slice } = Buffer.prototype as { latin1Slice(this: Uint8Array, start: number, end: number): string };

/** Returns a string with one character per byte. This is three times as fast as converting to a Buffer first. */
export const latin1Of = (bytes: Uint8Array, start = 0, end = bytes.length): string =>
  latin1Slice.call(bytes, start, end);
