import { isDeepStrictEqual } from 'node:util';
import { configSchema, type ClusterConfig } from './config-schema.ts';

/** Configuration values, keyed by dotted paths such as `nodes.count`. */
export type KeyValues = Readonly<Record<string, unknown>>;

const namesIn = (level: object, at: string): string[] =>
  Object.entries(level as Record<string, object>).flatMap(([key, entry]) =>
    'fallback' in entry ? [`${at}${key}`] : namesIn(entry, `${at}${key}.`),
  );

/** All keys except `dataDir`, which is the cluster's location and not one of its settings. */
const settingKeys = namesIn(configSchema, '').filter((key) => key !== 'dataDir');

export const valueAt = (config: ClusterConfig, key: string): unknown =>
  key.split('.').reduce<unknown>((level, name) => (level as KeyValues | undefined)?.[name], config);

export const valuesOf = (config: ClusterConfig, keys: readonly string[] = settingKeys): KeyValues =>
  Object.fromEntries(settingKeys.filter((key) => keys.includes(key)).map((key) => [key, valueAt(config, key)]));

/** Returns the keys that differ, or that only one side has. */
export const changedKeys = (before: KeyValues, now: KeyValues): string[] =>
  settingKeys.filter((key) => !isDeepStrictEqual(before[key], now[key]));

/** Returns a copy of the configuration with these values. */
export function withValues(config: ClusterConfig, values: KeyValues): ClusterConfig {
  const copy = structuredClone(config);
  for (const [key, value] of Object.entries(values)) {
    const path = key.split('.');
    const name = path.pop() ?? '';
    const level = path.length === 0 ? copy : valueAt(copy, path.join('.'));
    (level as Record<string, unknown>)[name] = value;
  }
  return copy;
}
