/**
 * Objects of at least this size are decoded, checked and encoded on a worker thread.
 * Smaller ones are not worth the transfer: they take up to about 10 ms, even before V8 has optimized the code.
 */
export const largeBytes = 64 * 1024;
