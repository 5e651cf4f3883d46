import { stringify } from 'yaml';
import { getOwn } from '../../api/meta/clone.ts';
import { largeIntegerOf } from '../../api/meta/large-integer.ts';
import { isObject } from '../../base/json-object.ts';
import { truncated } from '../../base/text/truncated.ts';
import type { AnyObject } from './object.ts';

/** One step of a path: a field, or a list item that is identified by its name, type or position. */
export interface Step {
  readonly field?: string;
  readonly item?: string;
  readonly index?: number;
}

export interface Difference {
  /** `spec.containers[web].image` */
  readonly path: string;
  /** undefined: the field is new */
  readonly before?: string;
  /** undefined: the field is gone */
  readonly after?: string;
  /** the program that owns the field, from managedFields */
  readonly by?: string;
}

const differencesMax = 100;
const textMax = 600;
const contextMax = 100;
/** Fields that are left out of a diff, because they change with every write or only record a heartbeat or a probe. */
const silentFields =
  /^(metadata\.(resourceVersion|managedFields|generation|uid|selfLink)|status\.observedGeneration)\b|\.(lastHeartbeatTime|lastProbeTime|lastUpdateTime|observedGeneration)$|last-applied-configuration/;

type Value = unknown;

/** Returns the field that identifies the items in each of the lists: `name` for containers, `type` for conditions. */
const keyOf = (...lists: (readonly Value[])[]): string | undefined =>
  ['name', 'type', 'containerPort', 'port', 'ip', 'uid', 'key'].find((key) =>
    lists.every((items) => new Set(items.filter(isObject).flatMap((item) => item[key] ?? [])).size === items.length),
  );

/** Formats a value for display. Maps and lists become YAML with a trailing line break. */
function yamlValue(value: Value): string {
  const isBlock = typeof value === 'object' && value !== null && Object.keys(value).length > 0;
  const text = isBlock
    ? stringify(value, (_, item) => largeIntegerOf(item) ?? item, { lineWidth: 0 })
    : typeof value === 'string' && value !== ''
      ? value
      : JSON.stringify(value);
  return text.length > textMax ? `${truncated(text, textMax)}…` : text;
}

/** Cuts the common start off two long strings, so that their first difference is within `textMax`. */
function fromFirstDifference(before: Value, after: Value): readonly Value[] {
  if (typeof before !== 'string' || typeof after !== 'string') return [before, after];
  let same = 0;
  while (same < before.length && before[same] === after[same]) same++;
  return [before, after].map((text) => (same < textMax - contextMax ? text : `…${text.slice(same - contextMax)}`));
}

export const pathText = (steps: readonly Step[]): string =>
  steps
    .map(({ field, item, index }) => (field === undefined ? `[${item ?? index}]` : `.${field}`))
    .join('')
    .slice(1);

type Report = (steps: readonly Step[], before: Value, after: Value) => void;

function compareLists(before: readonly Value[], after: readonly Value[], steps: readonly Step[], report: Report): void {
  const key = keyOf(before, after);
  if (key === undefined) {
    const length = Math.max(before.length, after.length);
    for (let index = 0; index < length; index++) compare(before[index], after[index], [...steps, { index }], report);
    return;
  }
  const nameOf = (item: Value): string => String((item as Record<string, Value>)[key]);
  const old = new Map(before.map((item) => [nameOf(item), item]));
  const order = after.map(nameOf).filter((name) => old.has(name));
  for (const item of after) {
    compare(old.get(nameOf(item)), item, [...steps, { item: nameOf(item) }], report);
    old.delete(nameOf(item));
  }
  for (const [item, value] of old) report([...steps, { item }], value, undefined);
  // the order matters in lists such as `env` and `initContainers`, but not in a status
  const oldOrder = before.map(nameOf).filter((name) => !old.has(name));
  if (steps[0]?.field !== 'status') compare(oldOrder.join(', '), order.join(', '), steps, report);
}

function compare(before: Value, after: Value, steps: readonly Step[], report: Report): void {
  if (before === after) return;
  if (isObject(before) && isObject(after)) {
    for (const field of new Set([...Object.keys(before), ...Object.keys(after)])) {
      compare(getOwn(before, field), getOwn(after, field), [...steps, { field }], report);
    }
  } else if (Array.isArray(before) && Array.isArray(after)) compareLists(before, after, steps, report);
  else if (JSON.stringify(before) !== JSON.stringify(after)) report(steps, before, after);
}

interface Owner {
  readonly manager?: string;
  readonly time?: string;
  readonly fieldsV1?: object;
}

/**
 * True if a manager's `fieldsV1` contains the path. An example of `fieldsV1`: `{"f:spec": {"f:containers":
 * {"k:{\"name\":\"web\"}": {"f:image": {}}}}}`.
 */
function owns(fields: object | undefined, steps: readonly Step[]): boolean {
  let here = fields as Record<string, object> | undefined;
  for (const { field, item } of steps) {
    if (here === undefined) return false;
    // an empty map means that the manager owns the whole value, with all fields below it
    if (Object.keys(here).length === 0) return true;
    const keys = Object.keys(here);
    // the key of a list item is a string, or a number such as a port
    const spellings = [JSON.stringify(item), `:${item},`, `:${item}}`];
    const key =
      field === undefined
        ? keys.find((each) => /^[kv]:/.test(each) && spellings.some((spelling) => each.includes(spelling)))
        : `f:${field}`;
    here = key === undefined ? undefined : (here[key] as Record<string, object> | undefined);
  }
  return here !== undefined;
}

/** Returns the field manager that last set a field. A manager is a program, such as `kubectl-edit`, not a user. */
function managerOf(object: AnyObject, steps: readonly Step[]): string | undefined {
  const owners = ((object.metadata?.managedFields ?? []) as readonly Owner[]).filter(({ fieldsV1 }) =>
    owns(fieldsV1, steps),
  );
  return owners.sort((a, b) => (b.time ?? '').localeCompare(a.time ?? '', 'en'))[0]?.manager;
}

/** Returns the fields that differ, with status fields last. Skips fields that change with every write. */
export function differencesOf(before: AnyObject, after: AnyObject, textOf = yamlValue): Difference[] {
  const found: Difference[] = [];
  compare(before, after, [], (steps, ...values) => {
    const path = pathText(steps);
    if (found.length >= differencesMax || silentFields.test(path)) return;
    const [old, now] = fromFirstDifference(...values);
    found.push({
      path,
      ...(old !== undefined && { before: textOf(old) }),
      ...(now !== undefined && { after: textOf(now) }),
      by: managerOf(after, steps),
    });
  });
  const isState = ({ path }: Difference): number => (path.startsWith('status') ? 1 : 0);
  return found.sort((a, b) => isState(a) - isState(b));
}
