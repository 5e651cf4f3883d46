import { isReady } from '../../../api/meta/conditions.ts';
import { basename } from 'node:path';
import { changeGatePath } from '../../../apiserver/change-gate.ts';
import { GrpcEtcdClient } from '../../../apiserver/storage/grpc-etcd-client.ts';
import type { EtcdClient, Operation } from '../../../apiserver/storage/etcd-client.ts';
import { sleep, systemClock } from '../../../base/clock.ts';
import { pollUntil } from '../../../base/time/poll-until.ts';
import { configMaps, namespaces, nodes, serviceAccounts } from '../../../client/resources.ts';
import type { KubeClient, KubeObject } from '../../../client/types.ts';
import { controllerNames } from '../../../controllers/manager/controller-manager.ts';
import { chosenControllers } from '../../../controllers/manager/controller-names.ts';
import type { Layout } from '../../state/layout/layout.ts';
import { adminClient } from '../../state/pki/admin-client.ts';
import { readPair, readPkiFile } from '../../state/pki/pem-files.ts';
import { planRestore } from './plan-restore.ts';
import { eventSeconds } from './snapshot-file.ts';
import { readState, type StoredState } from './stored-state.ts';
import { requireOwnStore } from '../../state/config/external-store.ts';
import { LocalVolumes } from '../../../node/kubelet/volumes/local-volumes.ts';

const volumesPrefix = '/registry/persistentvolumes/';
const writesInFlightMax = 64;
/** A cluster without changes for this long counts as settled. */
const quietMs = 200;
const quietWithinMs = 5_000;
const startedWithinMs = 30_000;
const pollMs = 20;

/** The objects that controllers put into each namespace. Pods cannot start without them. */
const namespaceDefaults = [
  { controller: 'serviceaccount-controller', ref: serviceAccounts, name: 'default' },
  { controller: 'root-ca-certificate-publisher-controller', ref: configMaps, name: 'kube-root-ca.crt' },
] as const;

/** Takes snapshots of a running cluster's objects, and restores them later. */
export class Snapshots {
  readonly #layout: Layout;
  /** returns the URLs of the running API servers */
  readonly #apiUrls: () => readonly string[];
  readonly #store: EtcdClient;
  readonly #clients = new Map<string, KubeClient>();

  constructor(layout: Layout, apiUrls: () => readonly string[]) {
    requireOwnStore(layout.config, 'a snapshot');
    this.#layout = layout;
    this.#apiUrls = apiUrls;
    const ca = readPkiFile(layout.pkiDir, 'etcd-ca.crt');
    const servers = layout.replicas.map(({ clientUrl }) => clientUrl);
    this.#store = new GrpcEtcdClient({ servers, tls: { ca, ...readPair(layout.pkiDir, 'apiserver-etcd-client') } });
  }

  async close(): Promise<void> {
    await this.#store.close();
    await Promise.all([...this.#clients.values()].map((client) => client.close()));
  }

  /**
   * Waits until the cluster has started and its controllers are idle, and returns its objects. `controllers` has the
   * format of the `--controllers` flag.
   */
  async take(controllers: readonly string[]): Promise<StoredState> {
    const running = chosenControllers(controllers, controllerNames);
    await pollUntil(() => this.#hasStarted(running), startedWithinMs, pollMs);
    await this.untilQuiet(quietWithinMs);
    return readState(this.#store);
  }

  /** Restores a snapshot. Resolves when the API servers serve its objects and accept writes again. */
  async restore(snapshot: StoredState): Promise<void> {
    const clients = this.#apiUrls().map((url) => this.#clientOf(url));
    let version = 0;
    try {
      await Promise.all(clients.map((client) => client.request('PUT', changeGatePath)));
      version = await this.#write(snapshot);
    } finally {
      await Promise.all(
        clients.map((client) => client.request('DELETE', `${changeGatePath}?resourceVersion=${version}`)),
      );
    }
  }

  /** Writes the snapshot's objects back. Returns the revision of the last write, or 0 if there was nothing to write. */
  async #write(snapshot: StoredState): Promise<number> {
    const { removed, written } = planRestore(await readState(this.#store), snapshot);
    const volumes = written.filter(({ key }) => key.startsWith(volumesPrefix));
    for (const { key } of volumes) await LocalVolumes.maybeRemake(this.#layout.volumesDir, basename(key));
    const lease = written.some(({ expires }) => expires) ? await this.#store.leaseGrant(eventSeconds) : undefined;
    const deletes = removed.map((key) => ({ delete: { key } }));
    const puts = written.map(({ key, value, expires }) => ({ put: { key, value, ...(expires && { lease }) } }));
    const removedAt = await this.#writeEach(deletes);
    return Math.max(removedAt, await this.#writeEach(puts));
  }

  /**
   * Gives each operation its own revision, and returns the highest. If events shared a revision, a watch that resumes
   * after one of them would miss the others.
   */
  async #writeEach(operations: readonly Operation[]): Promise<number> {
    let version = 0;
    for (let start = 0; start < operations.length; start += writesInFlightMax) {
      const batch = operations.slice(start, start + writesInFlightMax);
      const results = await Promise.all(batch.map((one) => this.#store.write({ guards: [], operations: [one] })));
      version = Math.max(version, ...results.map(({ revision }) => revision));
    }
    return version;
  }

  #clientOf(url: string): KubeClient {
    return this.#clients.getOrInsertComputed(url, () => adminClient(this.#layout, [url], 'kuorum-snapshots'));
  }

  async #hasStarted(controllers: readonly string[]): Promise<boolean> {
    const [url] = this.#apiUrls();
    if (url === undefined) return true;
    const client = this.#clientOf(url);
    if ((await client.resource(nodes).list()).items.filter(isReady).length < this.#layout.nodes.length) return false;
    const active = (await client.resource(namespaces).list()).items.filter(
      ({ metadata }) => !metadata?.deletionTimestamp,
    );
    for (const { ref, name } of namespaceDefaults.filter(({ controller }) => controllers.includes(controller))) {
      const { items } = await client.resource<KubeObject>(ref).list({ fieldSelector: `metadata.name=${name}` });
      const filled = new Set(items.map(({ metadata }) => metadata?.namespace));
      if (!active.every(({ metadata }) => filled.has(metadata?.name))) return false;
    }
    return true;
  }

  /** Waits until the controllers have settled, but no longer than `withinMs`. */
  async untilQuiet(withinMs: number): Promise<void> {
    const beganMs = systemClock.monotonicMs();
    let changedMs = beganMs;
    let last = 0;
    for (;;) {
      const { revision } = await this.#store.range({ key: '/registry/health', countOnly: true });
      const nowMs = systemClock.monotonicMs();
      if (revision !== last) {
        changedMs = nowMs;
        last = revision;
      }
      if (nowMs - changedMs >= quietMs || nowMs - beganMs >= withinMs) return;
      await sleep(pollMs);
    }
  }
}
