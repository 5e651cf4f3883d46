import { objectIn } from '../../../base/json-object.ts';
import { structuredLine } from '../../../client/logs/structured-line.ts';
import { parseLogLine } from '../../../node/kubelet/server/log-line.ts';
import { timeNsOf, type Attributes, type LogRecord } from './log-record.ts';

/** The records parsed from the start of a buffer, and the number of bytes that they consumed. */
export interface Read {
  readonly records: readonly LogRecord[];
  readonly bytes: number;
}

/** Parses a log's text up to the end of its last complete record. With `isLast`, also parses an incomplete one. */
export type RecordReader = (text: Buffer, isLast: boolean) => Read;

const newline = 10;
/** How long an unfinished line, such as a progress bar, may hold back the container's other stream. */
const openLineNsMax = 10_000_000_000n;

interface Line {
  readonly bytes: Buffer;
  /** where the next line begins */
  readonly end: number;
}

function* linesOf(text: Buffer, isLast: boolean): Generator<Line, void, void> {
  let from = 0;
  for (let at = text.indexOf(newline); at >= 0; at = text.indexOf(newline, from)) {
    yield { bytes: text.subarray(from, at), end: at + 1 };
    from = at + 1;
  }
  if (isLast && from < text.length) yield { bytes: text.subarray(from), end: text.length };
}

/** A partial line that later entries continue. */
interface OpenLine {
  readonly time: string;
  readonly parts: Buffer[];
}

/** Reads a container's log. Runtimes split long lines, so it joins the parts into one record. */
export const containerRecords: RecordReader = (text, isLast) => {
  const records: LogRecord[] = [];
  const open = new Map<string, OpenLine>();
  let complete = { records: 0, bytes: 0 };
  const end = (stream: string): void => {
    const line = open.get(stream);
    open.delete(stream);
    if (line === undefined) return;
    const whole = Buffer.concat(line.parts).toString();
    const severity = structuredLine(whole)?.level;
    records.push({ timeNs: timeNsOf(line.time), severity, text: whole, attributes: { 'log.iostream': stream } });
  };
  for (const { bytes, end: next } of linesOf(text, isLast)) {
    const line = parseLogLine(bytes);
    if (line !== undefined) {
      const { time, stream, text: part } = line;
      for (const [other, since] of open) {
        if (other !== stream && timeNsOf(time) - timeNsOf(since.time) > openLineNsMax) end(other);
      }
      const isWhole = part.at(-1) === newline;
      const begun = open.get(stream) ?? { time, parts: [] };
      begun.parts.push(isWhole ? part.subarray(0, -1) : part);
      open.set(stream, begun);
      if (isWhole) end(stream);
    }
    if (open.size === 0) complete = { records: records.length, bytes: next };
  }
  if (!isLast) return { records: records.slice(0, complete.records), bytes: complete.bytes };
  for (const stream of open.keys()) end(stream);
  return { records, bytes: text.length };
};

/** Converts log fields to attributes. Objects and lists become JSON strings. */
function attributesOf(fields: Readonly<Record<string, unknown>>): Attributes {
  const isPlain = (value: unknown): value is string | number | boolean =>
    /^(string|number|boolean)$/.test(typeof value);
  return Object.fromEntries(
    Object.entries(fields)
      .filter(([, value]) => value !== null && value !== undefined)
      .map(([name, value]) => [name, isPlain(value) ? value : JSON.stringify(value)]),
  );
}

function recordsOf(text: Buffer, isLast: boolean, read: (line: string) => LogRecord): Read {
  const lines = [...linesOf(text, isLast)];
  const records = lines.filter(({ bytes }) => bytes.length > 0).map(({ bytes }) => read(bytes.toString()));
  return { records, bytes: lines.at(-1)?.end ?? 0 };
}

/** Reads the log of one of our own processes. Lines that are not JSON, such as those of Node.js, stay plain text. */
export const componentRecords: RecordReader = (text, isLast) =>
  recordsOf(text, isLast, (line) => {
    const entry = structuredLine(line);
    if (entry === undefined) return { timeNs: 0n, text: line, attributes: {} };
    const { time = '' } = JSON.parse(line) as { time?: string };
    const { component: _, ...fields } = entry.fields;
    return { timeNs: timeNsOf(time), severity: entry.level, text: entry.message, attributes: attributesOf(fields) };
  });

interface AuditEvent {
  readonly verb?: string;
  readonly requestURI?: string;
  readonly stageTimestamp?: string;
  readonly userAgent?: string;
  readonly sourceIPs?: readonly string[];
  readonly user?: { readonly username?: string };
  readonly responseStatus?: { readonly code?: number };
}

/** Reads an audit log. Each record has the whole event as its text. */
export const auditRecords: RecordReader = (text, isLast) =>
  recordsOf(text, isLast, (line) => {
    const event: AuditEvent | undefined = objectIn(line);
    if (event === undefined) return { timeNs: 0n, text: line, attributes: {} };
    const code = event.responseStatus?.code;
    return {
      timeNs: timeNsOf(event.stageTimestamp ?? ''),
      severity: code !== undefined && code >= 400 ? 'WARN' : 'INFO',
      text: line,
      attributes: attributesOf({
        'k8s.audit.verb': event.verb,
        'user.name': event.user?.username,
        'url.path': event.requestURI?.split('?')[0],
        'http.response.status_code': code,
        'user_agent.original': event.userAgent,
        'client.address': event.sourceIPs?.[0],
      }),
    };
  });
