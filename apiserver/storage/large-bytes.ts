/**
 * Objects of at least this size are decoded, checked and encoded on a worker thread.
 * Smaller ones are not worth the transfer: processing one takes about 10 ms at most, even with unoptimized code.
 */
export const largeBytes = 64 * 1024;
