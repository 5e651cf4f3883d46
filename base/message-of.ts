/**
 * Returns the message of any thrown value. If an AggregateError has no message, joins those of its inner errors.
 * Node.js throws such an error when it cannot connect to any of a host's addresses.
 */
export function messageOf(error: unknown): string {
  if (!(error instanceof Error)) return String(error);
  if (error.message !== '' || !(error instanceof AggregateError)) return error.message;
  return error.errors.map(messageOf).join('; ');
}

export const asError = (error: unknown): Error => (error instanceof Error ? error : new Error(String(error)));
