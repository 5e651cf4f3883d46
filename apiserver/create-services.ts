import { ipAddress } from '../api/kinds/networking/ip-address.ts';
import { featuresOf } from '../api/schema/features.ts';
import type { EtcdClient } from './storage/etcd-client.ts';
import type { Storages } from './objects/storages.ts';
import type { InternalObjectStore } from './objects/internal-object-store.ts';
import type { Auth } from './auth.ts';
import type { Egress } from './egress/egress.ts';
import type { ServiceRanges } from './registry/service-addresses/service-ranges.ts';
import type { ApiServerOptions } from './server-options.ts';
import type { ApiServerMetrics } from './health/metrics.ts';
import type { Log } from '../base/log.ts';
import type { EndpointServices } from './endpoints/resource-request.ts';
import { WebhookMetrics } from './admission/webhook/webhook-metrics.ts';
import { systemClock } from '../base/clock.ts';
import { tablePrinter } from './printers/table-printer.ts';
import { SharedLeases } from './storage/shared-leases.ts';
import { authorizeAs } from './authorization/authorization-stage.ts';
import { AdmissionChain } from './objects/admission-chain.ts';
import { definitionLifecycle, definitionRecheck } from './custom/definition-lifecycle.ts';
import { resourceClaimPermissions } from './admission/resource-claim-permissions.ts';
import { chosenPlugins } from './admission/plugins.ts';
import { KubeletConnections } from './kubelet/kubelet-connections.ts';
import { ServiceAddresses } from './registry/service-addresses/service-addresses.ts';
import { service } from '../api/kinds/core/service.ts';
import { SimulatedHistory } from './usage/simulated-history.ts';

/** The dependencies of `EndpointServices`. */
export interface ServiceDependencies {
  readonly client: EtcdClient;
  readonly storages: Storages;
  readonly objects: InternalObjectStore;
  readonly auth: Auth;
  readonly egress: Egress;
  readonly ranges: ServiceRanges;
  readonly options: ApiServerOptions;
  readonly metrics: ApiServerMetrics;
  readonly log: Log;
}

export function createServices(foundation: ServiceDependencies): EndpointServices {
  const { client, storages, objects, auth, egress, ranges, options, metrics, log } = foundation;
  const webhookMetrics = new WebhookMetrics();
  metrics.include(() => webhookMetrics.text());
  const { serviceAccountTokens: tokens } = auth;
  return {
    clock: systemClock,
    log,
    printer: tablePrinter,
    leases: new SharedLeases(client, systemClock),
    storageOf: (entry) => storages.of(entry),
    authorize: (ctx, verb) => authorizeAs(auth.authorizer, ctx, verb),
    admission: new AdmissionChain([
      definitionLifecycle,
      ...auth.admission, // before ResourceQuota, so that a refused role is not charged
      resourceClaimPermissions(objects, auth.authorizer),
      ...chosenPlugins(options.admission).map(({ make }) =>
        make({
          store: objects,
          egress,
          authorizer: auth.authorizer,
          changeStatus: (...change) => objects.changeStatus(...change),
          nowMs: () => systemClock.nowMs(),
          webhookMetrics,
          podSecurity: options.admission?.podSecurity,
          tolerationSeconds: options.admission?.tolerationSeconds,
          manifests: options.admission?.manifests,
        }),
      ),
      definitionRecheck(objects),
    ]),
    egress,
    simulatedHistory: new SimulatedHistory(objects, systemClock),
    kubelets: new KubeletConnections(options.kubeletClient ?? {}, objects, egress),
    ...(options.watchSecondsMin !== undefined && { watchSecondsMin: options.watchSecondsMin }),
    features: featuresOf(options),
    ...(options.eventTtlSeconds !== undefined && { eventTtlSeconds: options.eventTtlSeconds }),
    ...(options.serviceAccounts?.signingKey !== undefined && tokens && { tokenIssuer: tokens }),
    allocators: {
      serviceAddresses: new ServiceAddresses({
        client,
        ranges,
        ...(options.serviceNodePorts && { nodePorts: options.serviceNodePorts }),
        prefix: storages.prefix,
        services: storages.of(service).store.cache,
        addresses: storages.of(ipAddress).store.cache,
        catchUp: () => Promise.all([service, ipAddress].map((entry) => storages.of(entry).reader.catchUp())),
      }),
    },
  };
}
