/** Builds long responses over many turns of the event loop, so that the member still reacts to its peers. */
import type { Steps } from '../../mvcc/steps.ts';
import type { MemberContext } from '../driver/member-context.ts';
import { EncodedMessage } from './encoded-message.ts';

const sliceItems = 2000;

/** Runs one step per turn. Returns a promise only if there are several steps. */
export function inTurns<Result>({ rangeTurns }: MemberContext, steps: Steps<Result>): Result | Promise<Result> {
  let step = steps.next();
  if (step.done) return step.value;
  return (async () => {
    for (; !step.done; step = steps.next()) await rangeTurns.next();
    return step.value;
  })();
}

/**
 * Returns the response `rest` with the fields that `fieldOf` makes of `list`. A long list is encoded in slices, each as
 * a message of its own: protobuf merges the repeated fields of joined messages.
 */
export function* withList<List extends { readonly length: number; slice(from: number, to: number): List }>(
  codec: { encodeParts(message: object): Uint8Array[] },
  rest: object,
  list: List,
  fieldOf: (slice: List) => object,
): Steps<object> {
  if (list.length <= sliceItems) return Object.assign(rest, fieldOf(list));
  const parts = [codec.encodeParts(rest)];
  for (let at = 0; at < list.length; at += sliceItems) {
    yield;
    parts.push(codec.encodeParts(fieldOf(list.slice(at, at + sliceItems))));
  }
  return new EncodedMessage(parts.flat());
}
