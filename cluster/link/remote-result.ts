/** The result of a request to another machine or a replica. Without an answer, that side's state is unknown. */
export type RemoteResult<T> =
  | { readonly state: 'answered'; readonly answer: T }
  /** `refused`: the other side is running, but rejects requests from this machine */
  | { readonly state: 'not asked' | 'no answer' | 'refused'; readonly why: string };

export const answerOf = <T>(asked: RemoteResult<T> | undefined): T | undefined =>
  asked?.state === 'answered' ? asked.answer : undefined;
