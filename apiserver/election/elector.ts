import { rfc3339Micro, type Clock } from '../../base/clock.ts';
import type { Log } from '../../base/log.ts';
import { leaseCandidate } from '../../api/kinds/coordination/lease-candidate.ts';
import { lease as leaseKind } from '../../api/kinds/coordination/lease.ts';
import { StatusError } from '../../api/meta/status.ts';
import type { KubeObject } from '../../api/meta/kube-object.ts';
import type { Lease } from '../../api/types/coordination-v1.ts';
import type { InternalObjectStore } from '../objects/internal-object-store.ts';
import type { ResourceEntry } from '../registry/resource-entry.ts';
import type { Storage } from '../storage/storage.ts';
import type { CacheEvent } from '../storage/event-ring.ts';
import type { WatchCache } from '../storage/watch-cache.ts';
import { answerMs, isGone, planElection, type Candidate } from './plan-election.ts';

const group = 'coordination.k8s.io';
const newLease = { apiVersion: `${group}/v1`, kind: 'Lease' };

export interface ElectorOptions {
  readonly storages: { of(entry: ResourceEntry): Storage };
  readonly objects: InternalObjectStore;
  readonly clock: Clock;
  readonly log: Log;
}

/** `kube-system/kube-scheduler` → the candidates for this Lease */
const byLease = (candidates: readonly Candidate[]): Map<string, Candidate[]> =>
  Map.groupBy(candidates, ({ metadata, spec }) => `${metadata?.namespace}/${spec.leaseName}`);

/**
 * Elects the leaders of programs that take part in coordinated leader election. Every API server runs an elector.
 * That is safe, because a write fails with a conflict if another server was faster.
 */
export function startElector({ storages, objects, clock, log }: ElectorOptions): () => void {
  const leases = storages.of(leaseKind).store.cache;
  const candidates = storages.of(leaseCandidate).store.cache;
  const subscriptions = new Map<WatchCache, () => void>();
  let running = false;
  let again = false;

  async function elect(key: string, own: readonly Candidate[]): Promise<void> {
    const [namespace = '', name = ''] = key.split('/');
    const known = (await objects.get(group, 'leases', namespace, name)) as Lease | undefined;
    const { ping, lease } = planElection(known, own, clock.nowMs());
    const pingTime = rfc3339Micro(clock.nowMs());
    for (const { spec, ...each } of ping) {
      await objects.update(group, 'leasecandidates', { ...each, spec: { ...spec, pingTime } });
    }
    if (lease === undefined) return;
    if (known !== undefined) await objects.update(group, 'leases', { ...lease });
    else await objects.ensure(group, 'leases', { ...newLease, ...lease, metadata: { namespace, name } });
    const { holderIdentity, preferredHolder } = lease.spec ?? {};
    log.info({ lease: key, holder: holderIdentity, preferred: preferredHolder }, 'elected a leader');
  }

  /** Catches the error of a write, so that a failure for one Lease does not stop the elections for the others. */
  const attempt = (lease: string, write: Promise<void>): Promise<void> =>
    write.catch((error: unknown) => {
      const isLate = error instanceof StatusError && (error.code === 404 || error.code === 409);
      if (!isLate) log.warn({ lease, err: error }, 'could not elect a leader; trying again later');
    });

  /**
   * Runs `pass` whenever an object that matches `concerns` changes. The filter is needed to ignore Leases without a
   * strategy, such as node Leases, which change often and have no candidates.
   */
  function follow(cache: WatchCache, concerns: (object: KubeObject) => boolean): void {
    if (subscriptions.has(cache)) return;
    const event = ({ current }: CacheEvent): void => void (concerns(current.object) && run());
    subscriptions.set(cache, cache.subscribe({ event, reset: () => subscriptions.delete(cache) }));
  }

  async function pass(): Promise<void> {
    if (!leases.ready || !candidates.ready) return;
    follow(candidates, () => true);
    follow(leases, (lease) => (lease as Lease).spec?.strategy !== undefined);
    const nowMs = clock.nowMs();
    const all = [...candidates.range(candidates.prefix)].map(({ object }) => object as unknown as Candidate);
    for (const [key, own] of byLease(all)) await attempt(key, elect(key, own));
    for (const gone of all.filter((each) => isGone(each, nowMs))) {
      await attempt(gone.spec.leaseName, objects.remove(group, 'leasecandidates', { ...gone }));
    }
  }

  /** Runs a pass. If one is already running, another pass follows it. */
  function run(): void {
    again = running;
    if (running) return;
    running = true;
    void pass().finally(() => {
      running = false;
      if (again) run();
    });
  }

  const stopPeriod = clock.every(answerMs, run);
  return () => {
    stopPeriod();
    for (const unsubscribe of subscriptions.values()) unsubscribe();
  };
}
