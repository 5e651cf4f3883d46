import { systemClock } from '../../base/clock.ts';
import type { HealthCheck } from './health-check.ts';
import type { EtcdClient } from '../storage/etcd-client.ts';
import type { Storages } from '../objects/storages.ts';

/**
 * How long the health check relies on a successful quorum read. A long time is safe, because each check still tests
 * that the connected store member has a leader and serves a local read.
 */
const resultValidMs = 30_000;

/**
 * Checks the store with a quorum read. After a success, a local read suffices for `resultValidMs`, while the connected
 * store member has a leader. Without a quorum, the member loses its leader within an election timeout.
 */
function storeCheck(client: EtcdClient, key: string): () => Promise<void> {
  let provenAtMs = -Infinity;
  const hasLeader = (): Promise<boolean> =>
    client.status().then(
      ({ leader }) => leader !== '0',
      () => false,
    );
  return async () => {
    const startedMs = systemClock.monotonicMs();
    const serializable = startedMs - provenAtMs < resultValidMs && (await hasLeader());
    await client.range({ key, limit: 1, serializable });
    if (!serializable) provenAtMs = startedMs;
  };
}

const hookChecks = (...names: string[]): string[] => names.map((name) => `poststarthook/${name}`);

/** The checks of kube-apiserver's post-start hooks that Kuorum passes as soon as its watch caches are filled. */
export const checksOfCaches = hookChecks(
  'generic-apiserver-start-informers',
  'storage-readiness',
  'start-apiserver-admission-initializer',
  'start-apiextensions-informers',
  'start-apiextensions-controllers',
  'crd-informer-synced',
  'start-service-ip-repair-controllers',
  'start-kube-aggregator-informers',
);

/** The checks of kube-apiserver's start hooks that register APIServices and update their status. */
export const checksOfRegistration = [
  'autoregister-completion',
  ...hookChecks(
    'kube-apiserver-autoregistration',
    'apiservice-status-local-available-controller',
    'apiservice-status-remote-available-controller',
    'apiservice-openapi-controller',
  ),
];

/** The checks of /livez and /readyz, in addition to the start hooks. */
export function healthChecks(client: EtcdClient, storages: Storages, isStopping: () => boolean): HealthCheck[] {
  const checkStore = storeCheck(client, `${storages.prefix}health`);
  return [
    // In kube-apiserver, this check fails if logging blocks. Our log drops lines instead, so the check always passes.
    { name: 'log', paths: ['/livez', '/readyz'], check: () => {} },
    { name: 'etcd', paths: ['/livez', '/readyz'], check: checkStore },
    { name: 'etcd-readiness', paths: ['/readyz'], check: checkStore },
    {
      name: 'informer-sync',
      paths: ['/readyz'],
      check: () => {
        if (!storages.ready) throw new Error('watch caches are not filled yet');
      },
    },
    {
      name: 'shutdown',
      paths: ['/readyz'],
      check: () => {
        if (isStopping()) throw new Error('process is shutting down');
      },
    },
  ];
}
