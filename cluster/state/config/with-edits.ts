import { flagOf } from '../../../base/text/flag-of.ts';
import type { Description } from './cluster-config.ts';
import { changedKeys, valueAt, valuesOf, withValues, type KeyValues } from './config-values.ts';
import type { ClusterConfig } from './config-schema.ts';
import type { Choices } from './with-choices.ts';
import { shownUrl } from '../../../base/http/shown-url.ts';

/** The keys that a flag of `up` can override. */
const choiceOf: Readonly<Record<string, keyof Choices>> = {
  name: 'name',
  replicas: 'replicas',
  port: 'port',
  'nodes.count': 'nodes',
  'nodes.runtime': 'runtime',
  'network.podCidr': 'clusterCidr',
  'network.serviceCidr': 'serviceClusterIpRange',
  'network.nodeCidr': 'clusterCidr', // the nodes' range depends on the pods' range
  'otlp.endpoint': 'otlpEndpoint',
  'otlp.logs': 'otlpLogs',
};

/**
 * Applies the edits in cluster.yaml to the cluster's configuration. `before` has the file's values at the last start.
 * If `before` is undefined (older versions did not record it), edits of keys that a flag can override are ignored.
 */
export function withEdits(existing: ClusterConfig, before: KeyValues | undefined, now: Description): ClusterConfig {
  const known = before ?? Object.fromEntries(Object.entries(now.given).filter(([key]) => key in choiceOf));
  // `join` ignores the keys that the cluster sets, so deleting such a key must not reset the cluster's value
  const ignored = existing.machines ? changedKeys(valuesOf(existing, Object.keys(known)), known) : [];
  const edited = changedKeys(known, now.given).filter((key) => key in now.given || !ignored.includes(key));
  return withValues(existing, valuesOf(now.config, edited));
}

/**
 * Lists the keys for which an earlier command's flag still overrides the file, as in `--nodes 3 (the file has 2)`.
 * Skips flags that the current command also sets (`choices`).
 */
export function keptFromFlags(config: ClusterConfig, given: KeyValues, choices: Choices): string[] {
  const text = (value: unknown): string => shownUrl(String(value)).replace(/^embedded$/, 'simulated');
  return changedKeys(valuesOf(config, Object.keys(given)), given).flatMap((key) => {
    const choice = choiceOf[key];
    if (choice === undefined || choices[choice] !== undefined || key === 'network.nodeCidr') return [];
    if (config.machines !== undefined && !/^(otlp\.|nodes\.runtime)/.test(key)) return []; // no flag can change it
    return [`${flagOf(choice)} ${text(valueAt(config, key))} (the file has ${text(given[key]) || 'none'})`];
  });
}
