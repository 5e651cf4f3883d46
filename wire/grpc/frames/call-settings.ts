export const headerListBytesMax = 64 * 1024;
/** The HTTP/2 flow-control window of one call: how many bytes a client may send ahead of the handler's reads. */
export const streamWindow = 1024 * 1024;
export const concurrentCallsMax = 100_000;
