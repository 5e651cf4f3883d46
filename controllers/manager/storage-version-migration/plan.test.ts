import t from 'tap';
import type { StorageVersionMigration } from '../../../api/types/storagemigration-v1.ts';
import { finalStatus, nextMigration, resourceKey, runningStatus } from './plan.ts';

const now = '2026-01-01T00:00:00Z';
const migration = (name: string, status?: StorageVersionMigration['status'], age = now): StorageVersionMigration => ({
  metadata: { name, creationTimestamp: age },
  spec: { resource: { group: 'apps', resource: 'deployments' } },
  status,
});

void t.test('nextMigration continues a running migration, or else picks the oldest unfinished one', (t) => {
  const done = migration('done');
  const ended = { ...done, status: finalStatus(done, 'Succeeded', 'Migration completed', now) };
  const failed = { ...migration('failed'), status: finalStatus(done, 'Failed', 'why', now) };
  const old = migration('b', undefined, '2025-01-01T00:00:00Z');
  const running = migration('c', runningStatus('7', now));
  t.equal(nextMigration([]), undefined);
  t.equal(nextMigration([ended, failed]), undefined);
  t.equal(nextMigration([migration('a'), old, ended]), old);
  t.equal(nextMigration([old, running]), running);
  t.end();
});

void t.test('resourceKey has the format of a CustomResourceDefinition’s name', (t) => {
  t.equal(resourceKey(migration('a')), 'deployments.apps');
  t.equal(resourceKey({ spec: { resource: { group: '', resource: 'pods' } } }), 'pods.');
  t.end();
});
