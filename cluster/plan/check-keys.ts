/** Keeps a replica from encrypting Secrets with a key that another replica lacks. */
import { isDeepStrictEqual } from 'node:util';
import { systemClock } from '../../base/clock.ts';
import { UserError } from '../../base/user-error.ts';
import { otherMachines } from '../state/config/machine-table.ts';
import type { Layout } from '../state/layout/layout.ts';
import { stateOf } from '../processes/processes.ts';
import { ChangeLease } from '../members/change-lease.ts';
import { keyAdvice, keyChangeObstacle, unreadable } from '../members/status/disagreements.ts';
import { askMachines } from '../members/status/machine-report.ts';
import {
  type KeyHashes,
  configuredKeys,
  fixedKeysOf,
  keysInText,
  noteKeysInUse,
  notedKeys,
} from '../members/status/shared-settings.ts';

/**
 * Throws if a replica that starts now could not share the store with the running replicas of this machine. Commands
 * call this before they change anything. A crashed replica restarts without it, because the store needs its vote.
 */
export async function checkKeysOfRunning({ config }: Layout, existing: Layout): Promise<void> {
  const wanted = await configuredKeys(config);
  for (const { name } of existing.replicas.filter((each) => stateOf(existing, each.name).pid !== undefined)) {
    const used = fixedKeysOf(existing, name);
    const resource = wanted && used && (unreadable(wanted, used) ?? unreadable(used, wanted));
    if (resource === undefined) continue;
    throw new UserError(
      `the encryption keys have changed since ${name} started, so it and a replica that starts now ` +
        `could not read each other's ${resource}. Undo that change, or first apply it with \`kuorum down\` and \`kuorum up\``,
    );
  }
}

/**
 * Throws if the encryption keys of `layout` are incompatible with those of the other machines. The machines are asked
 * only if the keys have changed.
 */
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

/**
 * Runs in a replica before its API server reads the encryption keys, and checks and records them. The CLI has checked
 * them already, but the key file may have changed since.
 */
export async function adoptKeys(layout: Layout, replica: string): Promise<void> {
  const keys = await checkKeys(layout);
  if (keys === undefined) return;
  if (!isDeepStrictEqual(keys, notedKeys(layout, replica) ?? {})) noteKeysInUse(layout, keys, replica);
  const noted = notedKeys(layout) ?? (layout.config.machines ? undefined : {}); // a single machine may invite others later
  if (!isDeepStrictEqual(keys, noted)) noteKeysInUse(layout, keys);
}

/** How long to hold the change lease after a reload: enough for the other local replicas to poll the key file twice. */
const siblingsMs = 10_000;
/**
 * How long to wait for the lease. The wait is short, because another replica of this machine may accept the keys
 * meanwhile, and this replica notices that only in its next attempt.
 */
const turnMs = 2000;

/**
 * Runs in a replica before its API server reloads the keys, and throws if they are incompatible with those of the other
 * machines. The final check holds the cluster's change lease: otherwise two machines could change their keys at once,
 * each checking only against the other's old keys.
 */
export async function admitReloadedKeys(layout: Layout, text: string): Promise<void> {
  const wanted = await keysInText(text);
  const others = otherMachines(layout.config.machines).filter(({ replicas }) => replicas.length > 0);
  const before = notedKeys(layout) ?? {};
  if (isDeepStrictEqual(before, wanted)) return;
  if (others.length === 0) return noteKeysInUse(layout, wanted);
  const check = async (): Promise<void> => {
    const obstacle = keyChangeObstacle(before, wanted, others, await askMachines(layout, others), true);
    if (obstacle !== undefined) throw new UserError(`${obstacle}. ${keyAdvice}`);
  };
  await check(); // check before taking the lease, so that incompatible keys do not block other changes
  const lease = new ChangeLease(layout, { what: 'a change of encryption keys', say: () => {}, timeoutMs: turnMs });
  try {
    await lease.hold();
    await check();
    await lease.hold();
    noteKeysInUse(layout, wanted);
  } catch (error) {
    await lease.release();
    throw error;
  }
  // other machines must not rely on the new keys before all replicas here have them
  systemClock.after(layout.replicas.length > 1 ? siblingsMs : 0, () => void lease.release());
}
