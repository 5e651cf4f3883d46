/** Formats values like Go's fmt, because Kubernetes' messages contain such text. */
import { exactJson, largeIntegerOf } from './large-integer.ts';
import { isObject } from '../../base/json-object.ts';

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
const escapedInHtml = /[<>&\u2028\u2029]/g;

/**
 * JSON as Go's encoding/json writes it, which also escapes `<`, `>`, `&` and line separators. Go clients get embedded
 * objects as raw bytes, and compare them with their own encoding.
 */
export function goJson(value: unknown, indent?: number): string {
  if (typeof value === 'string' && isPlain.test(value)) return `"${value}"`;
  if (Number.isSafeInteger(value)) return String(value);
  return exactJson(value, indent).replaceAll(
    escapedInHtml,
    (found) => `\\u${found.charCodeAt(0).toString(16).padStart(4, '0')}`,
  );
}

/** Compares by UTF-8 bytes, like Go. JavaScript compares UTF-16 units. */
export function compareText(a: string, b: string): number {
  const end = Math.min(a.length, b.length);
  for (let i = 0; i < end; i++) {
    const x = a.charCodeAt(i);
    const y = b.charCodeAt(i);
    if (x === y) continue;
    // a surrogate belongs to a code point above U+FFFF, so it sorts after every other UTF-16 unit
    const highX = x >= 0xd800 && x <= 0xdfff;
    const highY = y >= 0xd800 && y <= 0xdfff;
    if (highX !== highY) return highX ? 1 : -1;
    return x - y;
  }
  return a.length - b.length;
}

/** Formats a value like Go's `%v`: `map[a:1 b:[x y]]` */
export function goPlain(value: unknown): string {
  if (Array.isArray(value)) return `[${value.map(goPlain).join(' ')}]`;
  if (typeof value === 'string') return String(largeIntegerOf(value) ?? value);
  if (typeof value === 'number' || typeof value === 'boolean') return String(value);
  if (!isObject(value)) return '<nil>';
  const keys = Object.keys(value).sort();
  return `map[${keys.map((key) => `${key}:${goPlain(value[key])}`).join(' ')}]`;
}
