/** The result of a request to another machine or a replica. Only an answer is evidence of its state. */
export type RemoteResult<T> =
  | { readonly state: 'answered'; readonly answer: T }
  /** `refused`: it runs, and does not accept this machine */
  | { readonly state: 'not asked' | 'no answer' | 'refused'; readonly why: string };

export const answerOf = <T>(asked: RemoteResult<T> | undefined): T | undefined =>
  asked?.state === 'answered' ? asked.answer : undefined;
