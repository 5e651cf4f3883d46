import { getOwn } from '../../api/meta/clone.ts';
import { isObject } from '../../base/json-object.ts';
import { truncated } from '../../base/text/truncated.ts';

const textMax = 200;
function textOf(value: unknown): string {
  const text = JSON.stringify(value) ?? 'absent';
  return text.length > textMax ? `${truncated(text, textMax)}…` : text;
}

/** The fields of a Secret that can contain its values. `kubectl apply` copies them into an annotation. */
const secretPaths = /^(data|stringData|metadata$|metadata\.annotations($|.*last-applied-configuration))/;
const hiddenText = (value: unknown): string => (value === undefined ? 'absent' : '(hidden)');

/** The API omits these maps once their last key is removed. */
const omittedMaps = /(^data|metadata\.(labels|annotations))$/;

const nameOf = (path: string, field: string): string => {
  if (!/^[\w-]+$/.test(field)) return `${path}[${JSON.stringify(field)}]`;
  return path === '' ? field : `${path}.${field}`;
};

/**
 * Returns one line for each field of `expected` that `actual` does not match.
 *
 *     actual    status: { replicas: 2, readyReplicas: 1 }
 *     expected  status: { readyReplicas: 2 }
 *     result    status.readyReplicas is 1, expected 2
 *
 * The order of list elements is ignored, because conditions, containers and ports have no fixed order.
 * An empty list matches only an empty or absent one, because the API omits empty lists.
 * With `isSecret`, the lines hide the values of the Secret, also the expected ones.
 */
export function differences(actual: unknown, expected: unknown, path = '', isSecret = false): string[] {
  const shown = isSecret && secretPaths.test(path) ? hiddenText : textOf;
  if (expected === undefined || expected === null) {
    return actual === undefined || actual === null ? [] : [`${path} is ${shown(actual)}, expected none`];
  }
  if (expected instanceof Date && typeof actual === 'string' && Date.parse(actual) === expected.getTime()) return [];
  if (actual === undefined && omittedMaps.test(path) && isObject(expected) && Object.keys(expected).length > 0) {
    if (differences({}, expected).length === 0) return [];
  }
  if (isObject(expected) && isObject(actual)) {
    return Object.entries(expected).flatMap(([field, value]) =>
      differences(getOwn(actual, field), value, nameOf(path, field), isSecret),
    );
  }
  if (Array.isArray(expected) && expected.length === 0) {
    const list = actual ?? [];
    return Array.isArray(list) && list.length === 0 ? [] : [`${path} is ${shown(actual)}, expected []`];
  }
  if (Array.isArray(expected) && Array.isArray(actual)) {
    const absent = expected.filter((one) => !actual.some((other) => differences(other, one).length === 0));
    return absent.map((one) => `${path} is ${shown(actual)}, expected it to contain ${shown(one)}`);
  }
  if (Object.is(actual, expected)) return [];
  return [`${path} is ${shown(actual)}, expected ${shown(expected)}`];
}
