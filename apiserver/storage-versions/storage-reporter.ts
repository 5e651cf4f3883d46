import { rfc3339, type Clock } from '../../base/clock.ts';
import type { Log } from '../../base/log.ts';
import type { KubeObject } from '../../api/meta/kube-object.ts';
import type { StorageVersion } from '../../api/types/apiserverinternal-v1alpha1.ts';
import type { Lease } from '../../api/types/coordination-v1.ts';
import type { InternalObjectStore } from '../objects/internal-object-store.ts';
import { identityLease, isAbandoned } from './identity-lease.ts';
import { withReport, type StorageReport } from './storage-reports.ts';
import { PeriodicTask } from '../../base/time/periodic-task.ts';

const periodMs = 10 * 60_000;
const group = 'internal.apiserver.k8s.io';
const leases = ['coordination.k8s.io', 'leases'] as const;

export interface StorageReporterOptions {
  /** the name of this server */
  readonly id: string;
  readonly reports: ReadonlyMap<string, StorageReport>;
  readonly objects: InternalObjectStore;
  readonly clock: Clock;
  readonly log: Log;
}

/**
 * Publishes in StorageVersion objects which API version this server uses to store each resource. It writes the server's
 * identity Lease first, because kube-controller-manager removes the reports of servers that have no Lease.
 */
export class StorageReporter {
  readonly #options: StorageReporterOptions;
  readonly #task: PeriodicTask;

  constructor(options: StorageReporterOptions) {
    this.#options = options;
    const what = 'report the storage versions';
    this.#task = new PeriodicTask({ periodMs, clock: options.clock, log: options.log, what }, () => this.#round());
  }

  /** Resolves after the first reports are written. Rewrites them periodically, because a client may delete them. */
  start(): Promise<void> {
    return this.#task.start();
  }

  /** Deletes the identity Lease, so that kube-controller-manager removes this server's reports. */
  async stop(): Promise<void> {
    await this.#task.stop();
    const { id, objects, clock } = this.#options;
    await objects.remove(...leases, { ...identityLease(id, clock.nowMs()) });
  }

  async #round(): Promise<void> {
    const { id, reports, objects, clock } = this.#options;
    const lease: KubeObject = { ...identityLease(id, clock.nowMs()) };
    if (!(await objects.ensure(...leases, lease))) await objects.update(...leases, lease);
    for (const each of (await objects.list(...leases, 'kube-system')) as readonly Lease[]) {
      if (isAbandoned(each, clock.nowMs())) await objects.remove(...leases, { ...each });
    }
    await Promise.all(Array.from(reports, ([name, report]) => this.#report(name, report)));
  }

  async #report(name: string, report: StorageReport): Promise<void> {
    const { id, objects, clock } = this.#options;
    const type = { apiVersion: `${group}/v1alpha1`, kind: 'StorageVersion' };
    await objects.ensure(group, 'storageversions', { ...type, metadata: { name } });
    await objects.changeStatus(group, 'storageversions', '', name, (current) => {
      const { status = {} } = current as StorageVersion;
      return { ...current, status: withReport(status, id, report, rfc3339(clock.nowMs())) };
    });
  }
}
