import { identityLabel, identityValue } from '../../../api/storageversion/server-identity.ts';
import { rfc3339 } from '../../../base/clock.ts';
import { deleteByUid } from '../../../client/delete-by-uid.ts';
import { leases, storageVersions } from '../../../client/resources.ts';
import type { Controller, ControllerContext } from '../controller-context.ts';
import { periodicController } from '../periodic.ts';
import { cleanedStatus } from './plan.ts';

const periodMs = 10_000;
const servers = { namespace: 'kube-system', labelSelector: `${identityLabel}=${identityValue}` };

/** Removes the StorageVersion entries of API servers that no longer have a Lease. */
export function storageVersionCleanerController(context: ControllerContext): Controller {
  const { client, clock, informers } = context;
  const { lister } = informers.informer(storageVersions, { mayBeForbidden: true });
  return periodicController(context, periodMs, async () => {
    // list StorageVersions before Leases: a new server creates its Lease first, so it is never mistaken for dead
    const versions = lister.list();
    if (versions.length === 0) return;
    const { items } = await client.resource(leases).list(servers);
    const names = new Set(items.map(({ metadata }) => metadata?.name ?? ''));
    const resource = client.resource(storageVersions);
    for (const version of versions) {
      const status = cleanedStatus(version, names, rfc3339(clock.nowMs()));
      if (status === 'delete') await deleteByUid(resource, version);
      else if (status !== undefined) await resource.updateStatus({ ...version, status });
    }
  });
}
