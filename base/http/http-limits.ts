/**
 * The maximum size of a request's or response's headers, as in Go's servers.
 * Node's default is 16 KiB, but selectors, the commands of `kubectl exec` and cookies can be longer.
 */
export const headerBytesMax = 1024 * 1024;

/** After the server ends an upgraded connection, a slow client has this long to read the remaining data. */
export const lastBytesMs = 600_000;

/**
 * The period of heartbeats to a client whose input is blocked. If that client dies, its FIN waits behind the unread
 * input, so only a write can reveal that it is gone.
 */
export const blockedHeartbeatMs = 2000;
