import t from 'tap';
import type { Test } from 'tap';
import type { StorageVersionMigration } from '../../../api/types/storagemigration-v1.ts';
import { systemClock } from '../../../base/clock.ts';
import { silentLog } from '../../../base/log.ts';
import { apiErrorFrom } from '../../../client/api-errors.ts';
import { storageVersionMigrations } from '../../../client/resources.ts';
import type { ListOptions } from '../../../client/types.ts';
import { eventually } from '../../../testing/eventually.ts';
import type { ControllerContext } from '../controller-context.ts';
import { FakeInformers } from '../testing/fake-informers.ts';
import { storageVersionMigratorController } from './controller.ts';

/** Migrates a resource with the given verbs. Resolves with the final condition and the names of the patched objects. */
async function migrate(t: Test, verbs: string[], list: (options: ListOptions) => Promise<object>) {
  const resources = [{ resource: 'things', responseKind: { kind: 'Thing' }, verbs }];
  const items = [{ metadata: { name: 'g' }, versions: [{ version: 'v1', resources }] }];
  const patched: string[] = [];
  let migration: StorageVersionMigration = {
    metadata: { name: 'm' },
    spec: { resource: { group: 'g', resource: 'things' } },
  };
  const client = {
    request: async () => ({ kind: 'APIGroupDiscoveryList', items }),
    resource: () => ({
      list,
      get: () => Promise.reject(apiErrorFrom(404, '', 'GET')),
      patch: async (name: string) => patched.push(name),
      updateStatus: async (updated: StorageVersionMigration) => (migration = updated),
    }),
  };
  const informers = new FakeInformers();
  const context = { client, clock: systemClock, log: silentLog, informers };
  const controller = storageVersionMigratorController(context as unknown as ControllerContext);
  t.teardown(() => controller.stop());
  informers.set(storageVersionMigrations, migration);
  controller.start();
  await eventually('the migration ends', () => migration.status?.conditions?.[0]?.status === 'False');
  return { outcome: migration.status?.conditions?.[1], patched };
}

void t.test('after its continue token expires, a migration continues with the token that the 410 offers', async (t) => {
  const { outcome, patched } = await migrate(t, ['list', 'patch', 'update'], async ({ continue: token }) => {
    if (token === 'old') throw apiErrorFrom(410, { kind: 'Status', metadata: { continue: 'offered' } }, 'GET');
    if (token === 'offered') return { metadata: {}, items: [{ metadata: { name: 'b' } }] };
    return { metadata: { resourceVersion: '1', continue: 'old' }, items: [{ metadata: { name: 'a' } }] };
  });
  t.strictSame([outcome?.type, patched], ['Succeeded', ['a', 'b']]);
});

void t.test('a migration of a resource that cannot be listed fails', async (t) => {
  const { outcome } = await migrate(t, ['create'], () => Promise.reject(apiErrorFrom(405, '', 'GET')));
  t.hasStrict(outcome, { type: 'Failed', message: 'the resource must support these verbs: update, patch, list' });
});
