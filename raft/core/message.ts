import type { Message, NodeId } from './types.ts';

export type UnsentMessage = Omit<Message, 'from'> & { readonly from?: NodeId };

/**
 * Sets every field, even to undefined, so that all messages have the same object shape, which V8 optimizes for. (With
 * one shape per combination of fields, a simulation takes 10% longer.)
 */
export const wholeMessage = (message: UnsentMessage, from: NodeId): Message => ({
  type: message.type,
  from: message.from ?? from,
  to: message.to,
  term: message.term,
  index: message.index,
  logTerm: message.logTerm,
  entries: message.entries,
  commit: message.commit,
  commitTerm: message.commitTerm,
  reject: message.reject,
  rejectHint: message.rejectHint,
  context: message.context,
  snapshot: message.snapshot,
});
