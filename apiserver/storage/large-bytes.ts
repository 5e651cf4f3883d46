/**
 * Objects of at least this size are decoded, checked and encoded on a thread.
 * For smaller ones, the transfer is not worth it: they take about 10 ms in code that is not compiled yet.
 */
export const largeBytes = 64 * 1024;
