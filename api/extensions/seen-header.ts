/**
 * Kuorum's own clients send this header with writes. It holds the lowest resource version among their informers, so
 * that the server can detect writes that are based on a cache from before the store was restored from a snapshot.
 */
export const seenVersionHeader = 'kuorum-seen';
