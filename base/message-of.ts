/**
 * The message of any thrown value. For an AggregateError without a message, which Node.js throws if a connection failed
 * at each of several addresses, it joins the inner messages.
 */
export function messageOf(error: unknown): string {
  if (!(error instanceof Error)) return String(error);
  if (error.message !== '' || !(error instanceof AggregateError)) return error.message;
  return error.errors.map(messageOf).join('; ');
}
