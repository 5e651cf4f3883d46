import { messageOf } from '../../base/message-of.ts';

export interface HttpRequest {
  readonly method: string;
  readonly path: string;
  readonly headers: Record<string, string | string[]>;
  readonly body?: string;
  readonly signal: AbortSignal;
}

export interface HttpAnswer {
  readonly statusCode: number;
  readonly headers: Readonly<Record<string, string | string[] | number | undefined>>;
  /** iterating throws if the connection breaks; leaving the loop early cancels the rest of the body */
  readonly body: AsyncIterable<Uint8Array>;
}

/** The request was not sent, so it can be retried on any server. */
export class NotSentError extends Error {
  override name = 'NotSentError';
  /** true if connecting timed out; false for other failures, such as a refused connection */
  readonly isLate: boolean;

  constructor(cause: unknown, isLate = false) {
    super(messageOf(cause) || ((cause as { code?: string }).code ?? 'no connection'), { cause });
    this.isLate = isLate;
  }
}
