/**
 * Objects of at least this size are decoded, checked and encoded on a worker thread.
 * Smaller ones stay on the main thread, where one takes about 10 ms at most, even before V8 has optimized the code.
 */
export const largeBytes = 64 * 1024;
