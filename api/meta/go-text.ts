/** Formats values like Go's fmt, because Kubernetes' messages contain such text. */
import { exactJson } from './large-integer.ts';

const escapes: Record<string, string> = {
  '"': '\\"',
  '\\': '\\\\',
  '\u0007': '\\a',
  '\b': '\\b',
  '\f': '\\f',
  '\n': '\\n',
  '\r': '\\r',
  '\t': '\\t',
  '\v': '\\v',
};

const unprintable = /["\\]|[^\p{L}\p{M}\p{N}\p{P}\p{S} ]/gu;

/** `%q`: `a"b` → `"a\"b"` */
export function goQuote(text: string): string {
  const inner = text.replaceAll(unprintable, (c) => {
    const known = escapes[c];
    if (known !== undefined) return known;
    const code = c.codePointAt(0) as number;
    if (code < 0x20 || code === 0x7f) return `\\x${code.toString(16).padStart(2, '0')}`;
    if (code < 0x10000) return `\\u${code.toString(16).padStart(4, '0')}`;
    return `\\U${code.toString(16).padStart(8, '0')}`;
  });
  return `"${inner}"`;
}

/** matches strings that need no escaping, which are the most common */
const isPlain = /^[ !#-%'-;=?-[\]-\u007f]*$/;
const escapeOrUnlike = /[<>&\u2028\u2029]|\\./g;
const codes: Readonly<Record<string, number>> = { '\\b': 8, '\\f': 12 };

/** JSON in Go's format, which also escapes `<`, `>`, `&` and line separators. */
export function goJson(value: unknown): string {
  if (typeof value === 'string' && isPlain.test(value)) return `"${value}"`;
  if (Number.isSafeInteger(value)) return String(value);
  return exactJson(value).replaceAll(escapeOrUnlike, (found) => {
    const code = found.length === 1 ? found.charCodeAt(0) : codes[found];
    return code === undefined ? found : `\\u${code.toString(16).padStart(4, '0')}`;
  });
}
