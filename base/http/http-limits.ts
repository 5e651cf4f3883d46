/**
 * The limit of a request's or response's head, as in Go's servers.
 * Node's default is 16 KiB, but selectors, the commands of `kubectl exec` and cookies can be longer.
 */
export const headerBytesMax = 1024 * 1024;
