/**
 * Kuorum's own clients send this header with writes.
 * It holds the resource version that their slowest informer has reached.
 */
export const seenVersionHeader = 'kuorum-seen';
