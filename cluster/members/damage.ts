import { join } from 'node:path';
import { maybeReadJson } from '../../base/files/read-json.ts';
import { writeWholeSync } from '../../base/files/write-whole.ts';
import { hasOwnStore } from '../state/config/external-store.ts';
import { type Layout, allReplicas } from '../state/layout/layout.ts';
import { notedDamageOf } from '../processes/processes.ts';
import { replicaRoles } from './replica-roles.ts';

interface StoreError extends Error {
  readonly file?: string;
  readonly offset?: number;
  readonly kind?: string;
  readonly code?: string;
}

const differs = 'its data differs from that of the other replicas';

/**
 * Returns a description of the damage if `error` proves that the member's data is damaged. A full disk, missing
 * permissions, a newer data format and the data of another cluster do not count as damage: a new member would not fix
 * their cause. `isInTable` means that the table of machines lists this replica as a member.
 */
export function damageIn(error: unknown, isInTable = false): string | undefined {
  if (!(error instanceof Error)) return undefined;
  const { name, file, offset, kind, code, cause } = error as StoreError;
  if (name === 'CorruptFileError') return `${file} is corrupt at byte ${offset}`;
  if (name === 'LogCorruptionError')
    return 'its log lacks entries that it had acknowledged, as after a rollback of its disk';
  if (name === 'MemberRemovedError' && isInTable) return 'its data belongs to a member that was removed';
  if (name === 'DataLostError') return 'its database was lost';
  if (name === 'DataInconsistencyError' || name === 'LogConflictError') return differs;
  if ((name === 'BackendError' && kind === 'corrupt') || code === 'LEVEL_CORRUPTION') return 'its database is damaged';
  return damageIn(cause, isInTable);
}

/** The record of a replica's last healing. Healing replaces the replica's damaged store member with a new one. */
export interface Healing {
  /** `joining`: the old member is being removed, or the new one is not a voter yet */
  readonly state: 'joining' | 'healed';
  /** the time of the last change of `state` */
  readonly at: string;
  readonly cause: string;
  /** the folder with the damaged data; null if the data was lost */
  readonly oldData: string | null;
}

const fileOf = ({ dataDir }: Layout): string => join(dataDir, 'healed.json');

/** Returns the last healing of each replica, keyed by the replica's name. */
export function healingsOf(layout: Layout): Readonly<Record<string, Healing>> {
  return (maybeReadJson(fileOf(layout)) ?? {}) as Record<string, Healing>; // a rejoin works even without this file
}

/** Records a replica's healing, or deletes the record if `healing` is undefined. */
export function noteHealing(layout: Layout, replica: string, healing: Healing | undefined): void {
  const all = healingsOf(layout);
  if (healing !== all[replica]) writeWholeSync(fileOf(layout), JSON.stringify({ ...all, [replica]: healing }, null, 2));
}

/** Healing needs at least three replicas: with two, the undamaged one is not a majority. */
export const canHeal = (layout: Layout): boolean =>
  layout.config.healReplicas && hasOwnStore(layout.config) && allReplicas(layout).length >= 3;

/** Returns the damage that stopped a voting replica. Undefined if there is none, or if `canHeal` is false. */
export const damageToHeal = (layout: Layout, replica: string): string | undefined =>
  canHeal(layout) && replicaRoles(layout)[replica] === undefined ? notedDamageOf(layout, replica) : undefined;

/** True from the removal of a damaged replica's member until its new member is a voter. */
export const isRejoining = (layout: Layout, replica: string): boolean =>
  replicaRoles(layout)[replica] === 'joins' && healingsOf(layout)[replica]?.state === 'joining';

/** Returns the text that describes a healing in an event and in `kuorum status`. */
export function healingText(replica: string, { state, cause, oldData }: Healing): string {
  const kept = oldData === null ? '' : `. Its old data is in ${oldData}`;
  const loss =
    cause === differs && oldData !== null
      ? '. If another replica was put back from an older copy, that folder may have acknowledged writes that the cluster lacks'
      : '';
  return `${replica} ${state === 'healed' ? 'joined' : 'is joining'} as a new member, because ${cause}${kept}${loss}`;
}
