/** The settings that all machines of a cluster must agree on, in a form that they can send and compare. */
import { readFileSync } from 'node:fs';
import { join } from 'node:path';
import { isDeepStrictEqual } from 'node:util';
import { writeWholeSync } from '../../../base/files/write-whole.ts';
import { yamlText } from '../../../base/text/yaml-text.ts';
import { type FlagMap, isPathFlag } from '../../state/config/component-flags.ts';
import { valuesOf } from '../../state/config/config-values.ts';
import type { ClusterConfig } from '../../state/config/config-schema.ts';
import { readLinkFile } from '../../state/config/machine-table.ts';
import type { Layout } from '../../state/layout/layout.ts';
import { goBoolean } from '../../../base/text/go-flag-values.ts';
import { oldSettingsOf } from '../../processes/processes.ts';
import { hashOf } from '../../link/identity.ts';

const ofAll = /^(timeouts\.|network\.(serviceCidr|podCidr|nodeCidr|proxy)$)/;
const ofReplicas = /^(apiServer\.|flags\.kube-|schedulerConfig$|cloud$)/;

/** Formats flags without their file paths, which may differ between machines. */
const flagsText = (flags: FlagMap): string =>
  Object.entries(flags)
    .map(([name, value]) => (isPathFlag(name) ? `--${name}` : `--${name}=${String(value)}`))
    .sort()
    .join(' ');

/** Returns this machine's values of the shared settings as strings, by their keys in cluster.yaml. */
export function sharedSettingsOf({ config, replicas }: Layout): Record<string, string> {
  const textOf = (key: string, value: unknown): string => {
    if (key.startsWith('flags.')) return flagsText(value as FlagMap);
    if (key === 'schedulerConfig') return value === '' ? '' : 'a file';
    return key.startsWith('timeouts.') ? `${String(value)}ms` : [value].flat().map(String).sort().join();
  };
  const values = Object.entries(valuesOf(config)).filter(
    ([key]) => ofAll.test(key) || (replicas.length > 0 && ofReplicas.test(key)),
  );
  return Object.fromEntries(values.map(([key, value]) => [key, textOf(key, value) || 'not set']));
}

/**
 * Maps a resource name, such as `secrets.` or `*.apps`, to the hashes of its encryption keys. All keys in a list can
 * decrypt, and the first one is used to encrypt.
 */
export type KeyHashes = Readonly<Record<string, readonly string[]>>;

/** Used instead of a key hash for the `identity` provider, which does not encrypt and has no key. */
export const unencrypted = 'unencrypted';

interface EncryptionFile {
  readonly resources: readonly {
    readonly resources: readonly string[];
    readonly providers: readonly Record<
      string,
      { keys?: readonly { name: string; secret: string }[] } | null | undefined
    >[];
  }[];
}

export function keyHashesIn(file: EncryptionFile): KeyHashes {
  const hashes: Record<string, string[]> = {};
  for (const { resources, providers } of file.resources) {
    const keys = providers
      .flatMap((provider) => Object.entries(provider).filter(([, fields]) => fields !== null))
      .flatMap(
        ([kind, fields]) => fields?.keys?.map(({ name, secret }) => hashOf(`${kind} ${name} ${secret}`)) ?? unencrypted,
      );
    for (const name of resources) (hashes[name.includes('.') ? name : `${name}.`] ??= []).push(...keys);
  }
  return hashes;
}

const flag = 'encryption-provider-config';

export async function keysInText(text: string): Promise<KeyHashes> {
  const { readYamlFile } = await import('../../../api/codec/yaml.ts');
  return keyHashesIn(readYamlFile(text) as EncryptionFile);
}

/**
 * Returns hashes of the encryption keys that an API server would load now. Undefined if the file is unusable; the API
 * server reports that when it starts.
 */
export async function configuredKeys({ flags }: ClusterConfig): Promise<KeyHashes | undefined> {
  const path = [flags['kube-apiserver'][flag] ?? []].flat().at(-1);
  if (path === undefined) return {};
  try {
    return await keysInText(yamlText(readFileSync(path)));
  } catch {
    return undefined;
  }
}

/** The keys that a replica loaded at its start. Without `replica`, the keys that any replica has loaded last. */
const fileOf = ({ runDir }: Layout, replica?: string): string =>
  join(runDir, replica === undefined ? 'keys-in-use' : `keys-of-${replica}`);

export const noteKeysInUse = (layout: Layout, keys: KeyHashes, replica?: string): void =>
  writeWholeSync(fileOf(layout, replica), JSON.stringify(keys));

export const notedKeys = (layout: Layout, replica?: string): KeyHashes | undefined =>
  readLinkFile<KeyHashes>(fileOf(layout, replica));

/** Returns hashes of the encryption keys that this machine's API servers last loaded, at startup or on a reload. */
export const keysInUse = async (layout: Layout): Promise<KeyHashes | undefined> =>
  notedKeys(layout) ?? configuredKeys(layout.config);

const reloadsKeys = (flags: FlagMap): boolean => goBoolean(String(flags[`${flag}-automatic-reload`])) === true;

/** Returns the keys that a running replica keeps until it restarts. Undefined if they are unknown, or reloaded. */
export function fixedKeysOf(layout: Layout, replica: string): KeyHashes | undefined {
  const before = oldSettingsOf(layout, replica)['flags.kube-apiserver'] as FlagMap | undefined;
  const flags = before ?? layout.config.flags['kube-apiserver'];
  if (flags[flag] === undefined) return {};
  // older versions keep no record for each replica
  return reloadsKeys(flags) ? undefined : (notedKeys(layout, replica) ?? notedKeys(layout));
}

/** True if automatic reload is on, but the API servers have not loaded the file's current keys yet. */
export async function hasWaitingKeys(layout: Layout): Promise<boolean> {
  if (!reloadsKeys(layout.config.flags['kube-apiserver'])) return false;
  const configured = await configuredKeys(layout.config);
  return configured !== undefined && !isDeepStrictEqual(configured, await keysInUse(layout));
}
