import type { Message, NodeId } from './types.ts';

export type UnsentMessage = Omit<Message, 'from'> & { readonly from?: NodeId };

/**
 * With every field, also those that are absent: all that reads messages is compiled for one shape of them. (With a
 * shape for each combination of fields a simulation takes a tenth longer.)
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
