/**
 * Kuorum's own clients send this header with writes. It holds the lowest resource version among their informers, so
 * that after a restore from a snapshot, the server can detect writes based on caches that predate the restore.
 * While a controller syncs an object, the header stays at the version from the start of that sync.
 */
export const seenVersionHeader = 'kuorum-seen';
