/** The result of a request to another machine or a replica. Only `answered` tells us the other side's state. */
export type RemoteResult<T> =
  | { readonly state: 'answered'; readonly answer: T }
  /** `refused`: the other side is running, but rejects requests from this machine */
  | { readonly state: 'not asked' | 'no answer' | 'refused'; readonly why: string };

export const answerOf = <T>(asked: RemoteResult<T> | undefined): T | undefined =>
  asked?.state === 'answered' ? asked.answer : undefined;
