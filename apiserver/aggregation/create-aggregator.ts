import { systemClock } from '../../base/clock.ts';
import type { Log } from '../../base/log.ts';
import type { Egress } from '../egress/egress.ts';
import type { ResourceInfo } from '../../api/schema/resources.ts';
import type { InternalObjectStore } from '../objects/internal-object-store.ts';
import { apiService } from '../../api/kinds/apiregistration/api-service.ts';
import { service } from '../../api/kinds/core/service.ts';
import type { ResourceCatalog } from '../registry/catalog.ts';
import { endpointSlice } from '../../api/kinds/discovery/endpoint-slice.ts';
import type { Storages } from '../objects/storages.ts';
import { Aggregator } from './aggregator.ts';
import type { ClientPem } from '../../base/crypto/client-pem.ts';
import { liveObjects } from '../flowcontrol/fairness.ts';

export interface AggregationParts {
  readonly storages: Storages;
  readonly objects: InternalObjectStore;
  readonly egress: Egress;
  readonly catalog: ResourceCatalog;
  readonly local: () => readonly ResourceInfo[];
  readonly options: { readonly proxyClient?: ClientPem; readonly forwardsAggregatedRedirects?: boolean };
  readonly log: Log;
}

export function createAggregator(parts: AggregationParts): Aggregator {
  const { storages, objects, egress, catalog, local, options, log } = parts;
  const { prefix, store } = storages.of(apiService);
  const ofServices = storages.of(service).store.cache;
  const ofSlices = storages.of(endpointSlice).store.cache;
  return new Aggregator({
    services: liveObjects(storages, apiService),
    endpointChanges: () => ofServices.changes + ofSlices.changes,
    store: objects,
    egress,
    remove: async (name) => {
      const gone = new Error(`${name} is gone already`);
      const removed = store.update(`${prefix}${name}`, (current) => {
        if (current === undefined) throw gone;
        return { object: 'delete' };
      });
      await removed.catch((error: unknown) => {
        if (error !== gone) throw error;
      });
    },
    identity: options.proxyClient,
    forwardsRedirects: options.forwardsAggregatedRedirects ?? false,
    local,
    isLocalKnown: () => catalog.synced(),
    clock: systemClock,
    log,
  });
}
