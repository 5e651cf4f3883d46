/** The header in which informers of our own programs send the oldest version that one of them has seen. */
export const seenHeader = 'kuorum-seen';
