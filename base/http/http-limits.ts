/**
 * The maximum size of a request's or response's headers, as in Go's servers.
 * Node's default is 16 KiB, but selectors, the commands of `kubectl exec` and cookies can be longer.
 */
export const headerBytesMax = 1024 * 1024;

/** How long a slow client may take to read the remaining data of an upgraded connection that the server has ended. */
export const lastBytesMs = 600_000;
