import picocolors from 'picocolors';
import { objectIn } from '../../base/json-object.ts';
import { lookupTable } from '../../base/lookup-table.ts';
import { printable, valueText } from '../../base/readable-log.ts';
import { structuredLine } from '../../client/logs/structured-line.ts';
import type { LogLine } from '../../client/logs/types.ts';

export type PodLogFormat = 'text' | 'json' | 'raw';

export interface LineTextOptions {
  readonly format: PodLogFormat;
  readonly isColored: boolean;
  readonly timestamps: boolean;
  /** shows the namespace of each pod */
  readonly namespaces: boolean;
}

type Paint = (text: string) => string;

const painter = picocolors.createColors(true);
const podColors: readonly Paint[] = [
  painter.cyan,
  painter.green,
  painter.magenta,
  painter.yellow,
  painter.blue,
  painter.red,
  painter.cyanBright,
  painter.greenBright,
  painter.magentaBright,
  painter.yellowBright,
  painter.blueBright,
  painter.redBright,
];
const same: Paint = (text) => text;

const levelColors = lookupTable<Paint>({
  TRACE: painter.dim,
  DEBUG: painter.dim,
  INFO: painter.green,
  WARN: painter.yellow,
  ERROR: painter.red,
  FATAL: painter.red,
  CRITICAL: painter.red,
  PANIC: painter.red,
});

const escape = '\u001b';
/** Matches either a whole colour escape sequence, or a single control character other than a tab. */
const control = new RegExp(`${escape}\\[[\\d;]*m|(?!\\t)[\\p{Cc}\\u2028\\u2029\\u202a-\\u202e\\u2066-\\u2069]`, 'gu');

/** Sanitizes a log line for the terminal: keeps colour sequences if `isColored`, and escapes other control codes. */
function terminalText(text: string, isColored: boolean): string {
  const safe = text.replace(control, (found) => {
    if (found.length === 1) return printable(found);
    return isColored ? found : '';
  });
  return safe.includes(`${escape}[`) ? `${safe}${escape}[0m` : safe;
}

const textOrNumber = /"[^"\\]*(?:\\.[^"\\]*)*"|-?\d[\d.eE+-]*/g;
const markedNumber = /"\\udc00(-?\d[\d.eE+-]*)"/g;

/**
 * Formats fields of a JSON line, with each number as the program wrote it. JSON.parse would round long ones, so they
 * pass through it as strings, marked as in api/meta/large-integer.ts. That module keeps only int64 values exact.
 */
function fieldTexts(json: string, fields: Readonly<Record<string, unknown>>): string[] {
  const marked = json.replace(textOrNumber, (found) =>
    found.startsWith('"') || String(Number(found)) === found ? found : `"\\udc00${found}"`,
  );
  const exact = marked === json ? fields : objectIn(marked);
  return Object.keys(fields).map((key) => `${printable(key)}=${valueText(exact?.[key]).replace(markedNumber, '$1')}`);
}

function messageText(text: string, isColored: boolean): string {
  const line = structuredLine(text);
  if (line === undefined) return terminalText(text, isColored);
  const { clock, level, message, fields } = line;
  const dim = isColored ? painter.dim : same;
  const paint = (isColored && level && levelColors[level]) || same;
  const rest = fieldTexts(text, fields);
  return [
    clock && dim(printable(clock)),
    level && paint(printable(level).padEnd(5)),
    printable(message),
    rest.length > 0 && dim(rest.join(' ')),
  ]
    .filter(Boolean)
    .join(' ');
}

/** Returns a function that formats lines, and gives each new pod the next colour of `podColors`. */
export function lineText({ format, isColored, timestamps, namespaces }: LineTextOptions): (line: LogLine) => string {
  if (format === 'raw') return ({ text }) => text;
  if (format === 'json') {
    // the field names are those of the log tool `stern`
    return ({ source, time, text }) =>
      JSON.stringify({
        time,
        message: text,
        nodeName: source.node,
        namespace: source.namespace,
        podName: source.pod,
        containerName: source.container,
      });
  }
  const colors = new Map<string, Paint>();
  const colorOf = (uid: string): Paint => {
    const known = colors.get(uid) ?? podColors[colors.size % podColors.length] ?? same;
    colors.set(uid, known);
    return known;
  };
  return ({ source, time, text }) => {
    const { namespace, pod, podUid, container } = source;
    const name = `${namespaces ? `${namespace} ` : ''}${pod} ${container}`;
    const head = isColored ? colorOf(podUid)(name) : name;
    return `${head} ${timestamps && time !== '' ? `${time} ` : ''}${messageText(text, isColored)}`;
  };
}
