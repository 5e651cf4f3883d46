/** Runs the code of a user's cloud provider, which may throw anything, never finish, or fail in the background. */
import { AsyncLocalStorage } from 'node:async_hooks';
import { inspect } from 'node:util';
import { unlessAborted } from '../../base/abort.ts';
import { startTimer, systemClock } from '../../base/clock.ts';
import { isObject } from '../../base/json-object.ts';
import { messageOf } from '../../base/message-of.ts';
import { UserError } from '../../base/user-error.ts';

/** The name of the call that started the running code. Promises and timers inherit it. */
const origin = new AsyncLocalStorage<string>();
const unfinished = new Set<AbortController>();

// once the event loop is empty, nothing can settle these calls, so they need not wait for their timeouts
process.on('beforeExit', () => {
  for (const call of unfinished) systemClock.soon(() => call.abort(new Error('its promise never settles')));
});

function thrownText(thrown: unknown): string {
  if (thrown instanceof Error || !isObject(thrown)) return messageOf(thrown);
  const { message } = thrown;
  return typeof message === 'string' ? message : inspect(thrown, { depth: 0, breakLength: Infinity });
}

/** Limits a chain of causes, which may be a cycle. */
const causesMax = 4;

/** Adds the causes that the message omits. For example, the message of `fetch` is only "fetch failed". */
function textWithCauses(thrown: unknown, causesLeft = causesMax): string {
  const text = thrownText(thrown);
  if (!(thrown instanceof Error) || !(thrown.cause instanceof Error) || causesLeft === 0) return text;
  const cause = textWithCauses(thrown.cause, causesLeft - 1);
  return text.includes(cause) ? text : `${text}: ${cause}`;
}

/**
 * Runs `work`, and rejects with a UserError that begins with `name` if it fails or takes longer than `timeoutMs`. The
 * work itself continues after a timeout.
 */
export async function callProvider<T>(name: string, timeoutMs: number, work: () => Promise<T>): Promise<T> {
  const call = new AbortController();
  const cancel = startTimer(timeoutMs, () => call.abort(new Error(`no answer within ${timeoutMs / 1000} s`)), false);
  unfinished.add(call);
  try {
    return await unlessAborted(origin.run(name, work), call.signal);
  } catch (error) {
    throw new UserError(`${name}: ${textWithCauses(error)}`, 1, { cause: error });
  } finally {
    cancel();
    unfinished.delete(call);
  }
}

/**
 * Reports the uncaught exceptions and unhandled rejections that come from a provider's code, and keeps this thread
 * running. Any other uncaught error still ends the thread.
 */
export function catchStrayErrors(report: (text: string) => void): void {
  process.on('uncaughtException', (error: unknown) => {
    const name = origin.getStore();
    if (name === undefined) throw error;
    report(`${name}: unhandled error: ${(error instanceof Error && error.stack) || thrownText(error)}`);
  });
}
