/** A part of a log line in which colour and boldness do not change. */
export interface LogSpan {
  readonly text: string;
  /** 0 to 7: black, red, green, yellow, blue, magenta, cyan, white. The dashboard shows each in a readable shade */
  readonly color?: number;
  readonly isBold?: boolean;
}

type Style = Omit<LogSpan, 'text'>;

/**
 * Matches ECMA-48 control sequences, control strings (such as a window title) and short escapes.
 * The capture group has the parameters of a style change (SGR).
 */
// oxlint-disable-next-line no-control-regex
const escapes = /\x1b(?:\[([\d;:]*)m|\[[0-?]*[ -/]*[@-~]|[\]P^_][^\x07\x1b]*(?:\x07|\x1b\\)?|[ -/]*[0-~])/g;

/** Returns the basic colour that is nearest to an RGB colour. */
function nearest(red = 0, green = 0, blue = 0): number {
  const half = Math.max(red, green, blue) * 0.6;
  return Number(red > half) + 2 * Number(green > half) + 4 * Number(blue > half);
}

/** Maps an index of the 256-colour palette (16 basic colours, a 6 × 6 × 6 cube, greys) to a basic colour. */
function ofPalette(index = 0): number {
  const cube = index - 16;
  return index < 16 ? index % 8 : index > 231 ? 0 : nearest(Math.floor(cube / 36), Math.floor(cube / 6) % 6, cube % 6);
}

function styleAfter(before: Style, parameters: string): Style {
  const codes = parameters.replaceAll('::', ':').split(/[;:]/).map(Number);
  let style = before;
  for (let code = codes.shift(); code !== undefined; code = codes.shift()) {
    if (code === 0) style = {};
    else if (code === 1 || code === 22) style = { ...style, isBold: code === 1 };
    else if (code === 39) style = { ...style, color: undefined };
    else if ((code >= 30 && code <= 37) || (code >= 90 && code <= 97)) style = { ...style, color: code % 10 };
    else if (code === 38 || code === 48) {
      const color = codes.shift() === 5 ? ofPalette(codes.shift()) : nearest(...codes.splice(0, 3));
      if (code === 38) style = { ...style, color };
    }
  }
  return style;
}

/** Splits a line at its colour codes, and drops all other escape sequences. */
export function logSpans(line: string): LogSpan[] {
  const spans: LogSpan[] = [];
  let style: Style = {};
  for (const [i, part] of (line.split(escapes) as (string | undefined)[]).entries()) {
    if (part === undefined) continue;
    if (i % 2 === 1) style = styleAfter(style, part);
    else if (part !== '') spans.push({ text: part, ...style });
  }
  return spans;
}

export const plainText = (line: string): string => line.replaceAll(escapes, '');
