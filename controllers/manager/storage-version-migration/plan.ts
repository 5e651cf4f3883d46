import { isConditionTrue } from '../../../api/meta/conditions.ts';
import type { Condition } from '../../../api/types/meta-v1.ts';
import type { StorageVersionMigration } from '../../../api/types/storagemigration-v1.ts';

export type Outcome = 'Succeeded' | 'Failed';

const isOver = (migration: StorageVersionMigration): boolean =>
  isConditionTrue(migration, 'Succeeded') || isConditionTrue(migration, 'Failed');

/**
 * Returns `resource.group`, such as `deployments.apps` or `pods.`.
 * For a custom resource, this is also the name of its CRD.
 */
export const resourceKey = ({ spec }: StorageVersionMigration): string =>
  `${spec?.resource.resource ?? ''}.${spec?.resource.group ?? ''}`;

/** Returns the running migration, or else the oldest unfinished one. Only one runs per resource at a time. */
export function nextMigration(migrations: readonly StorageVersionMigration[]): StorageVersionMigration | undefined {
  const open = migrations.filter((migration) => !isOver(migration));
  const age = ({ metadata }: StorageVersionMigration): string => `${metadata?.creationTimestamp} ${metadata?.name}`;
  return (
    open.find((migration) => isConditionTrue(migration, 'Running')) ??
    open.toSorted((a, b) => (age(a) < age(b) ? -1 : 1)).at(0)
  );
}

const condition = (
  type: string,
  status: 'True' | 'False',
  reason: string,
  message: string,
  now: string,
): Condition => ({
  type,
  status,
  reason,
  message,
  lastTransitionTime: now,
});

/** The status while the migration rewrites objects. `resourceVersion` comes from its first list request. */
export const runningStatus = (resourceVersion: string, now: string): StorageVersionMigration['status'] => ({
  resourceVersion,
  conditions: [condition('Running', 'True', 'MigrationRunning', 'The migration is running', now)],
});

export function finalStatus(
  { status }: StorageVersionMigration,
  outcome: Outcome,
  message: string,
  now: string,
): StorageVersionMigration['status'] {
  return {
    ...status,
    conditions: [
      condition('Running', 'False', 'MigrationCompleted', 'Migration completed', now),
      condition(outcome, 'True', `StorageVersionMigration${outcome}`, message, now),
    ],
  };
}
