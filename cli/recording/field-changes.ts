import { getOwn } from '../../api/meta/clone.ts';
import { isObject } from '../../base/json-object.ts';
import { truncated } from '../../base/text/truncated.ts';

type Fields = Readonly<Record<string, unknown>>;

const textMax = 80;
function textOf(value: unknown): string {
  if (value === undefined) return 'none';
  const text = JSON.stringify(value);
  return text.length > textMax ? `${truncated(text, textMax)}…` : text;
}

/** Converts a list to a map if its items have a unique key, such as a condition's type or a container's name. */
function keyed(list: readonly unknown[]): Fields | undefined {
  for (const key of ['type', 'name', 'uid', 'ip']) {
    const names = list.map((item) => (isObject(item) ? item[key] : undefined));
    if (names.every((name) => typeof name === 'string') && new Set(names).size === names.length) {
      return Object.fromEntries(list.map((item, i) => [`[${names[i] as string}]`, item]));
    }
  }
  return undefined;
}

const joined = (path: string, field: string): string =>
  path === '' || field.startsWith('[') ? path + field : `${path}.${field}`;

/**
 * Returns a line for each field that differs.
 *
 *     before  { replicas: 1, conditions: [{ type: 'Ready', status: 'False' }] }
 *     after   { replicas: 2, conditions: [{ type: 'Ready', status: 'True' }] }
 *     result  replicas: 1 → 2
 *             conditions[Ready].status: "False" → "True"
 */
export function fieldChanges(before: unknown, after: unknown, path = ''): string[] {
  if (JSON.stringify(before) === JSON.stringify(after)) return [];
  const [old, now] = [before, after].map((value) => (Array.isArray(value) ? keyed(value) : value));
  if (!isObject(old) || !isObject(now)) return [`${path}: ${textOf(before)} → ${textOf(after)}`];
  const fields = new Set([...Object.keys(old), ...Object.keys(now)]);
  const lines = [...fields].flatMap((field) =>
    fieldChanges(getOwn(old, field), getOwn(now, field), joined(path, field)),
  );
  if (lines.length > 0 || !Array.isArray(after)) return lines;
  const oldOrder = Object.keys(old).join('');
  const newOrder = Object.keys(now).join('');
  return oldOrder === newOrder ? [] : [`${path}: order ${oldOrder} → ${newOrder}`];
}
