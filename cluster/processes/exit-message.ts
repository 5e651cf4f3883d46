import { objectIn } from '../../base/json-object.ts';

/** A line of a component's log, see base/log.ts. */
interface LogLine {
  readonly level?: number;
  readonly time?: string;
  readonly msg?: string;
  readonly error?: string;
  readonly signal?: string;
}

const errorLevel = 50;
/** Matches the messages of errors that a component survives. */
const survived = /trying again$|; (retrying|restarting it|keeping the previous|releasing the lease)/;
const fullHeap =
  'it reached the heap limit of Node.js. To raise the limit, start it with NODE_OPTIONS=--max-old-space-size=8192 (in MiB)';

/** Returns the message, with the first line of the error if that adds information. */
function summaryOf({ msg = '', error = '' }: LogLine): string {
  const [first = ''] = error.split('\n');
  return first === '' || msg.includes(first) ? msg : `${msg}: ${first}`;
}

/**
 * Returns why a component exited, given the last lines of its log: a message that it printed for the user, a signal
 * that it received, or its last error that it did not survive. Undefined if the log shows no reason.
 */
export function exitMessage(lines: readonly string[]): string | undefined {
  let isLast = true;
  for (const line of lines.toReversed()) {
    if (line.startsWith('kuorum: ')) return line.slice('kuorum: '.length);
    if (/^FATAL ERROR: .*JavaScript heap out of memory/.test(line)) return fullHeap;
    const entry: LogLine | undefined = objectIn(line);
    if (entry === undefined) continue;
    if (isLast && entry.msg === 'stopping' && entry.signal !== undefined)
      return `another program sent it ${entry.signal}`;
    if ((entry.level ?? 0) >= errorLevel && !survived.test(entry.msg ?? ''))
      return `${summaryOf(entry)}${entry.time === undefined ? '' : ` (${entry.time})`}`;
    isLast = false;
  }
  return undefined;
}
