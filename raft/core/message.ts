import type { Message, NodeId } from './types.ts';

export type UnsentMessage = Omit<Message, 'from'> & { readonly from?: NodeId };

/**
 * Sets every field, even absent ones, so that V8 optimizes all readers for a single object shape. (With one shape per
 * combination of fields, a simulation takes 10% longer.)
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
