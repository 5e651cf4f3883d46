import { builtInGroups } from '../../../api/kinds/lookup.ts';
import { lookupTable } from '../../../base/lookup-table.ts';
import { isObject } from '../../../base/json-object.ts';
import type { KubeObject } from '../../../client/types.ts';

/** A flattened object: maps each field's path to its value as JSON, such as `spec.ports[http].port` → `80`. */
export type Fields = ReadonlyMap<string, string>;

export const isCustom = ({ apiVersion = '' }: KubeObject): boolean =>
  apiVersion.includes('.') && !builtInGroups.has(apiVersion.split('/')[0]!);

/** Returns the kind of a built-in object, and '' for a custom resource, whose kind may also be `Service` or `Node`. */
export const builtInKindOf = (object: KubeObject): string => (isCustom(object) ? '' : (object.kind ?? ''));

/** Fields that comparisons ignore, because they depend on how a state was reached, or are chosen by the cluster. */
const bookkeeping = [
  /^(apiVersion|kind)$/,
  /^metadata\.(name|namespace|generateName|uid|resourceVersion|generation|creationTimestamp|managedFields)$/,
  /^metadata\.annotations\.(kubectl\.kubernetes\.io\/last-applied|deployment\.kubernetes\.io\/|deprecated\.daemonset)/,
  /[lL]abels\.(pod-template-generation|pod-template-hash|controller-revision-hash)$/,
  /^status\..+\.observedGeneration$/,
];
const bookkeepingOf = lookupTable<RegExp>({
  Pod: /^status\.(?!phase|conditions$|conditions\[Ready\]($|\.status))|^status\.conditions\[(?!Ready\])/,
  Service: /^(spec\.clusterIPs|spec\.healthCheckNodePort|status)$|\.nodePort$/,
  Deployment: /^status\.conditions.*\.message$/,
  StatefulSet: /^status\.(current|update)Revision$/,
  PersistentVolumeClaim: /^status\.(?!phase)|^metadata\.annotations\.(pv|volume(\.beta)?)\.kubernetes\.io\//,
  ControllerRevision: /^revision$/,
  CustomResourceDefinition: /^status$|\.schema$/,
});

const times = [
  /\d{4}-\d\d-\d\d[T ]\d\d:\d\d(:\d\d)?([.,]\d+)?( ?(Z|[+-]\d\d:?\d\d))?( [A-Z]{3,4})?( m=\+[\d.]+)?/,
  /\b\d\d:\d\d:\d\d\b/,
  // Unix times from 2023 to 2039 in s, ms, µs or ns
  /\b(1[7-9]|2[01])\d{8}(\d{3}){0,3}(\.\d+)?\b/,
];
const anyTime = new RegExp(times.map(({ source }) => source).join('|'), 'g');
/** Tells a size or limit from a Unix time: only zeros after the fourth digit, the largest int32, or whole MiB. */
const isSize = (text: string): boolean =>
  /^(\d{4}0+|2147483647)$/.test(text) || (text.length <= 13 && Number(text) % 2 ** 20 === 0);
const word = /[a-z0-9]+(?:[.-]+[a-z0-9]+)*/g;

/** Returns the field that identifies a list's elements, such as `name` for containers or `type` for conditions. */
const keyOf = (list: readonly unknown[]): string | undefined =>
  ['name', 'type', 'mountPath'].find((key) => {
    const names = list.map((item) => (isObject(item) ? item[key] : undefined));
    return names.every((name) => typeof name === 'string') && new Set(names).size === names.length;
  });

/**
 * Returns the fields by which runs are compared.
 * Timestamps become `<time>`, list order is ignored, and random strings such as uids are replaced using `aliases`.
 *
 *     status: { conditions: [{ type: 'Ready', at: '2026-01-02T03:04:05Z' }] }   →   status.conditions[Ready].at = "<time>"
 */
export function fieldsOf(object: KubeObject, aliases: ReadonlyMap<string, string> = new Map()): Fields {
  const fields = new Map<string, string>();
  const own = bookkeepingOf[builtInKindOf(object)];
  const plain = (text: string): string =>
    text
      .replace(word, (found) => aliases.get(found) ?? aliases.get(found.replace(/^pvc-/, '')) ?? found)
      .replace(anyTime, (found) => (isSize(found) ? found : '<time>'))
      .replace(/kube-api-access-\w{5}/, 'kube-api-access');
  const textOf = (value: unknown): string => plain(JSON.stringify(value));
  const add = (path: string, value: unknown): void => {
    if (value === null || value === undefined || own?.test(path) || bookkeeping.some((one) => one.test(path))) return;
    if (path === 'status.observedGeneration')
      fields.set(path, value === object.metadata?.generation ? 'current' : 'old');
    else if (Array.isArray(value)) addList(path, value);
    else if (!isObject(value)) fields.set(path, textOf(value));
    else for (const [name, field] of Object.entries(value)) add(path ? `${path}.${plain(name)}` : name, field);
  };
  const addList = (path: string, list: readonly unknown[]): void => {
    const key = keyOf(list);
    const sorted = list.map((item) => ({ item, text: textOf(item) })).sort((a, b) => (a.text < b.text ? -1 : 1));
    if (key !== undefined)
      for (const item of list as Record<string, string>[]) add(`${path}[${plain(item[key]!)}]`, item);
    else if (list.some(isObject)) sorted.forEach(({ item }, index) => add(`${path}[${index}]`, item));
    else fields.set(path, `[${sorted.map(({ text }) => text).join(',')}]`);
  };
  add('', object);
  return fields;
}

export const changedPaths = (a: Fields, b: Fields): string[] =>
  [...new Set([...a.keys(), ...b.keys()])].filter((path) => a.get(path) !== b.get(path));
