/** Keeps a machine from writing Secrets that another one cannot read. */
import { isDeepStrictEqual } from 'node:util';
import { UserError } from '../../base/user-error.ts';
import { otherMachines } from '../config/machine-table.ts';
import type { Layout } from '../layout/layout.ts';
import { keyAdvice, keyChangeObstacle } from '../status/disagreements.ts';
import { askMachines } from '../status/machine-report.ts';
import { type KeyHashes, configuredKeys, noteKeysInUse, notedKeys } from '../status/shared-settings.ts';

/** Throws if the keys of `layout` do not fit those of the other machines. It asks them only if the keys have changed. */
export async function checkKeys(layout: Layout, existing = layout): Promise<KeyHashes | undefined> {
  const others = otherMachines(layout.config.machines).filter(({ replicas }) => replicas.length > 0);
  const wanted = await configuredKeys(layout.config);
  if (others.length === 0 || layout.replicas.length === 0 || wanted === undefined) return wanted;
  const before = notedKeys(existing) ?? (await configuredKeys(existing.config)) ?? {};
  if (isDeepStrictEqual(before, wanted)) return wanted;
  const obstacle = keyChangeObstacle(before, wanted, others, await askMachines(existing, others));
  if (obstacle === undefined) return wanted;
  throw new UserError(`the encryption keys of flags.kube-apiserver have changed, and ${obstacle}. ${keyAdvice}`);
}

/** Runs in a replica before its API server reads the keys, because the file may have changed since a command checked it. */
export async function adoptKeys(layout: Layout): Promise<void> {
  const keys = await checkKeys(layout);
  const noted = notedKeys(layout) ?? (layout.config.machines ? undefined : {}); // a single machine may invite others later
  if (keys !== undefined && !isDeepStrictEqual(keys, noted)) noteKeysInUse(layout, keys);
}
