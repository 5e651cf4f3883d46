export const headerListBytesMax = 64 * 1024;
/** How many bytes of a call a client may send before the handler reads them. */
export const streamWindow = 1024 * 1024;
export const concurrentCallsMax = 100_000;
