import { featuresOf, type Features } from '../api/schema/features.ts';
import { machineTimeMs, sleep, systemClock } from '../base/clock.ts';
import { createLog, type Log } from '../base/log.ts';
import { hostPort } from '../base/net/host-port.ts';
import { UserError } from '../base/user-error.ts';
import type { Aggregator } from './aggregation/aggregator.ts';
import { authenticationConfigMapHook } from './aggregation/authentication-config-map.ts';
import { createAggregator } from './aggregation/create-aggregator.ts';
import { createAuth, type Auth } from './auth.ts';
import { CachedNodePaths, type NodePaths } from './authorization/node-paths.ts';
import { ChangeGate } from './change-gate.ts';
import { startCompactor } from './bootstrap/compactor.ts';
import { namespacesHook } from './bootstrap/namespaces.ts';
import { ServerPresence } from './bootstrap/server-presence.ts';
import { serviceCidrHook } from './bootstrap/service-cidr.ts';
import { Egress } from './egress/egress.ts';
import { CachedAddresses } from './cached-addresses.ts';
import { createFairness, type Fairness } from './flowcontrol/fairness.ts';
import { flowMetrics } from './flowcontrol/flow-routes.ts';
import { checksOfCaches, checksOfRegistration, healthChecks } from './health/health-checks.ts';
import { ApiServerMetrics } from './health/metrics.ts';
import { HookRunner } from './hook-runner.ts';
import { InternalObjectStore } from './objects/internal-object-store.ts';
import type { ObjectStore } from './objects/object-store.ts';
import { endpoints } from '../api/kinds/core/endpoints.ts';
import { enablement, onlyEnabled } from './registry/enablement.ts';
import { entries } from './registry/registry.ts';
import { isStoredVersion } from './registry/resource-entry.ts';
import { addedRanges } from './registry/service-addresses/added-ranges.ts';
import { startElector } from './election/elector.ts';
import { startAddressRepairer } from './registry/service-addresses/address-repairer.ts';
import { ServiceRanges } from './registry/service-addresses/service-ranges.ts';
import { endpointSlice } from '../api/kinds/discovery/endpoint-slice.ts';
import { serviceCidr } from '../api/kinds/networking/service-cidr.ts';
import { DefinitionController } from './custom/definition-controller.ts';
import { DefinitionSource } from './custom/definition-source.ts';
import { nameConverter } from './custom/stored-form.ts';
import { WebhookConverter } from './custom/webhook-converter.ts';
import { customResourceDefinition } from '../api/kinds/apiextensions/custom-resource-definition.ts';
import { ResourceCatalog } from './registry/catalog.ts';
import { nextTurn } from '../base/time/slices.ts';
import { identityOf } from './storage-versions/identity-lease.ts';
import { StorageReporter } from './storage-versions/storage-reporter.ts';
import { storageReports } from './storage-versions/storage-reports.ts';
import type { ApiServerOptions } from './server-options.ts';
import { EncryptingEtcdClient } from './storage/encryption/encrypting-etcd-client.ts';
import type { EtcdClient } from './storage/etcd-client.ts';
import { GrpcEtcdClient } from './storage/grpc-etcd-client.ts';
import { kineRefusal } from './storage/kine.ts';
import { keyPrefixOf, Storages } from './objects/storages.ts';
import { requestTimeoutMsDefault } from './request/request-deadline.ts';
import { resourceOfPath } from './registry/resource-of-path.ts';
import { createServices, type ServiceDependencies } from './create-services.ts';
import { createHttpServer } from './create-http-server.ts';

export type { ApiServerOptions };

export interface ApiServer {
  readonly port: number;
  /** Resolves when the post-start hooks have created the bootstrap objects, or when the server stops before that. */
  readonly started: Promise<void>;
  /** Ends watches, and gives other requests `graceMs` to finish. */
  stop(graceMs?: number): Promise<void>;
}

const etcdPrefixDefault = '/registry';
const serviceRangeDefault = '10.96.0.0/16';
const graceMsDefault = 2_000;
/** How often to check for a shutdown while waiting for the watch caches. */
const readyPollMs = 100;

async function connectToMembers(options: ApiServerOptions, log: Log): Promise<EtcdClient> {
  const { etcdServers: servers, currentEtcdServers: current, etcdTls: tls, ownMember, egress } = options;
  // The history check detects a store that was restored to older data. An in-process store member cannot be restored
  // while this server runs, so it needs no check.
  const checksHistory = ownMember === undefined;
  const proxy = egress?.proxyTo('etcd');
  const client = new GrpcEtcdClient({ servers, current, tls, ownMember, proxy, log, checksHistory });
  if (ownMember !== undefined || !(await client.isKine())) return client;
  await client.close();
  throw new UserError(kineRefusal);
}

async function connect(options: ApiServerOptions, log: Log): Promise<EtcdClient> {
  const client = options.etcdClient ?? (await connectToMembers(options, log));
  const { encryption: transformers } = options;
  if (transformers === undefined) return client;
  const prefix = keyPrefixOf(options.etcdPrefix ?? etcdPrefixDefault);
  return new EncryptingEtcdClient({ inner: client, prefix, transformers, resourceOf: resourceOfPath });
}

function createCatalog(storages: Storages, objects: () => ObjectStore, egress: Egress, log: Log): ResourceCatalog {
  const source = new DefinitionSource({
    storage: storages.of(customResourceDefinition),
    converterOf: ({ spec: { conversion } }) =>
      conversion?.strategy === 'Webhook' && conversion.webhook
        ? new WebhookConverter(conversion.webhook, objects(), egress)
        : nameConverter,
    onChange: (custom) => storages.retain(custom),
    log,
  });
  return new ResourceCatalog(source);
}

/** Returns the Node authorizer's data from the watch caches. */
const cachedNodePaths = (storages: Storages): NodePaths =>
  new CachedNodePaths((resource) => {
    const entry = entries.find((each) => each.info.resource === resource && isStoredVersion(each));
    if (entry === undefined) return undefined;
    const { store, reader } = storages.of(entry);
    return { cache: store.cache, catchUp: () => reader.catchUp() };
  });

function createAuthFor(
  options: ApiServerOptions & { readonly egress: Egress },
  objects: ObjectStore,
  catalog: ResourceCatalog,
  storages: Storages,
  fairness: Fairness,
  log: Log,
): Auth {
  return createAuth({
    ...options,
    log,
    fairness: fairness.stage,
    features: featuresOf(options),
    nodePaths: cachedNodePaths(storages),
    store: objects,
    nowMs: () => machineTimeMs(systemClock),
    serves: (group, resource) => catalog.entryOfGroup(group, resource) !== undefined,
  });
}

function guardedEgress(
  { egress = new Egress(), podCidr }: ApiServerOptions,
  storages: Storages,
  ranges: ServiceRanges,
): Egress {
  egress.guard(new CachedAddresses({ storages, serviceRanges: ranges, podCidr }));
  return egress;
}

function createMetrics(storages: Storages, catalog: ResourceCatalog, { controller }: Fairness): ApiServerMetrics {
  const metrics = new ApiServerMetrics({
    objectCounts: () => storages.counts(catalog),
    serves: ({ group, version, resource, subresource }) => {
      const info = catalog.servedInfo(group, version, resource);
      return info !== undefined && (subresource === '' || info.subresources.some(({ name }) => name === subresource));
    },
  });
  if (controller !== undefined) metrics.include(() => flowMetrics(controller));
  return metrics;
}

type PresenceParts = Pick<ServiceDependencies, 'client' | 'storages' | 'objects' | 'ranges' | 'options' | 'log'> & {
  readonly enables: ReturnType<typeof enablement>;
};
type Presence = Pick<ServerPresence, 'start' | 'stop'>;

/** Publishes this server's address and, with the feature StorageVersionAPI, the versions in which it stores objects. */
function createPresence(parts: PresenceParts, host: string, port: number): Presence {
  const { client, storages, objects, ranges, options, log, enables } = parts;
  const presence = new ServerPresence({
    client,
    log,
    objects,
    prefix: storages.prefix,
    self: { host: options.advertiseAddress ?? host, port: options.advertisePort ?? port },
    ...(options.advertisePort !== undefined && { id: `${host}:${port}` }),
    clusterIp: ranges.primary.at(1),
    endpoints: storages.of(endpoints),
    slices: storages.of(endpointSlice),
  });
  const hasReports = enables('internal.apiserver.k8s.io', 'v1alpha1', 'storageversions');
  if (!hasReports || !featuresOf(options).has('StorageVersionAPI')) return presence;
  const reporter = new StorageReporter({
    id: identityOf(`${host}:${port}`),
    reports: storageReports(enables),
    objects,
    clock: systemClock,
    log,
  });
  return {
    start: () => presence.start().then(() => reporter.start()),
    stop: async () => void (await Promise.allSettled([presence.stop(), reporter.stop()])),
  };
}

/** Starts the server even if the store is down. Until the store answers, /readyz fails and requests get 503. */
export async function startApiServer(options: ApiServerOptions): Promise<ApiServer> {
  const log = options.log ?? createLog('apiserver');
  const host = options.bindAddress ?? '127.0.0.1';
  const ranges = new ServiceRanges(options.serviceClusterIpRange ?? serviceRangeDefault, () => added());
  const client = await connect(options, log);
  const storages = new Storages(client, options.etcdPrefix ?? etcdPrefixDefault, systemClock, log);
  const added = addedRanges(storages.of(serviceCidr).store.cache);
  const egress = guardedEgress(options, storages, ranges);
  const catalog = createCatalog(storages, () => objects, egress, log);
  const objects = new InternalObjectStore(() => services, catalog);
  const fairness = createFairness(options.limits, storages, log);
  const enables = enablement(options);
  const parts = { storages, objects, egress, catalog, options, log };
  const aggregator = createAggregator({ ...parts, local: onlyEnabled(() => catalog.served, enables) });
  await nextTurn(); // yield, so that a store member on this event loop can send heartbeats
  const auth = createAuthFor({ ...options, egress }, objects, catalog, storages, fairness, log);
  const metrics = createMetrics(storages, catalog, fairness);
  const services = createServices({ client, storages, objects, auth, egress, ranges, options, metrics, log });
  let stopped: Promise<void> | undefined;
  let presence: Presence | undefined;
  const hooks = createHooks(storages, auth, aggregator, () => presence?.start() ?? Promise.resolve(), options, log);
  await nextTurn();
  const gate = new ChangeGate(storages, catalog, systemClock);
  const server = createHttpServer(options, host, log, {
    auth,
    services,
    log,
    catalog,
    fairness,
    gate,
    aggregator,
    objects,
    enables,
    options,
    metrics,
    checks: [...healthChecks(client, storages, () => stopped !== undefined), ...hooks.checks],
    serverAddress: hostPort(options.externalHostname ?? host, options.securePort),
    requestTimeoutMs: options.requestTimeoutMs ?? requestTimeoutMsDefault,
  });
  const disconnect = (): Promise<void> => (options.etcdClient === undefined ? client.close() : Promise.resolve());
  await nextTurn();
  await server.listen().catch((error: unknown) => disconnect().then(() => Promise.reject(error as Error)));
  presence = createPresence({ client, storages, objects, ranges, options, log, enables }, host, server.port);
  storages.start();
  const stopTasks = startTasks({ client, storages, objects, log }, gate, services.features, enables);
  const definitions = startDefinitions(storages, objects, gate, log);
  const started = hooks.run(objects);
  fairness.start(objects);
  aggregator.start();
  log.info({ host, port: server.port }, 'serving the Kubernetes API');

  const stop = async (graceMs: number): Promise<void> => {
    // /readyz fails from now on. Give load balancers time to notice that
    await sleep(options.shutdownDelayMs ?? 0);
    hooks.stop();
    fairness.stop();
    for (const stopTask of stopTasks) stopTask();
    const leave = Promise.race([presence.stop(), sleep(graceMs)]);
    await Promise.all([server.close(graceMs), leave.catch(() => {}), started, definitions.stop(), aggregator.stop()]);
    storages.stop();
    await services.kubelets?.close();
    await options.audit?.sink.close();
    await disconnect();
  };
  return {
    port: server.port,
    started,
    stop: (graceMs = graceMsDefault) => (stopped ??= stop(graceMs)),
  };
}

/** Starts the cluster-wide background tasks that every server runs. Returns a function to stop each task. */
function startTasks(
  { client, storages, objects, log }: Pick<ServiceDependencies, 'client' | 'storages' | 'objects' | 'log'>,
  gate: ChangeGate,
  features: Features,
  enables: ReturnType<typeof enablement>,
): (() => void)[] {
  const tasks = [startCompactor(client, storages.prefix, log), startAddressRepairer({ client, storages, gate, log })];
  const hasCandidates = enables('coordination.k8s.io', 'v1beta1', 'leasecandidates');
  if (hasCandidates && features.has('CoordinatedLeaderElection')) {
    tasks.push(startElector({ storages, objects, clock: systemClock, log }));
  }
  return tasks;
}

function startDefinitions(
  storages: Storages,
  objects: InternalObjectStore,
  gate: ChangeGate,
  log: Log,
): DefinitionController {
  const storage = storages.of(customResourceDefinition);
  const definitions = new DefinitionController({ storage, objects, gate, clock: systemClock, log });
  definitions.start();
  return definitions;
}

function createHooks(
  storages: Storages,
  auth: Auth,
  aggregator: Aggregator,
  startPresence: () => Promise<void>,
  options: ApiServerOptions,
  log: Log,
): HookRunner {
  return new HookRunner(
    [
      { name: 'start-watch-caches', otherChecks: checksOfCaches, run: (_, signal) => waitReady(storages, signal) },
      namespacesHook,
      {
        name: 'apiservice-registration-controller',
        otherChecks: checksOfRegistration,
        run: () => aggregator.keepLocal(),
      },
      ...auth.hooks,
      authenticationConfigMapHook(options),
      serviceCidrHook(storages.of(serviceCidr), options.serviceClusterIpRange ?? serviceRangeDefault),
      { name: 'bootstrap-controller', run: startPresence },
    ],
    log,
  );
}

async function waitReady(storages: Storages, signal: AbortSignal): Promise<void> {
  while (!signal.aborted && !(await storages.waitReady(readyPollMs)));
}
