import type { Lease } from '../../api/types/coordination-v1.ts';
import type { ComponentCondition } from '../../api/types/core-v1.ts';
import { messageOf } from '../../base/message-of.ts';
import type { ComputedResource } from '../endpoints/computed.ts';
import type { HealthCheck } from './health-check.ts';
import type { KubeObject } from '../../api/meta/kube-object.ts';
import type { ObjectStore } from '../objects/object-store.ts';

export interface ComponentStatusOptions {
  readonly store: Pick<ObjectStore, 'get'>;
  readonly checks: readonly HealthCheck[];
  readonly nowMs: () => number;
}

type Check = () => void | Promise<void>;

const leaseSecondsDefault = 15;

/**
 * The data of `kubectl get componentstatuses`. kube-apiserver probes the components on localhost, but our components
 * may run elsewhere. So a component counts as healthy while one of its instances renews its leader election Lease.
 */
export function componentStatuses({ store, checks, nowMs }: ComponentStatusOptions): ComputedResource {
  const leads =
    (name: string): Check =>
    async () => {
      const lease = (await store.get('coordination.k8s.io', 'leases', 'kube-system', name)) as unknown as
        | Lease
        | undefined;
      const { holderIdentity, renewTime = '', leaseDurationSeconds = leaseSecondsDefault } = lease?.spec ?? {};
      if (!holderIdentity) throw new Error(`the Lease kube-system/${name} has no holder`);
      if (!(nowMs() - Date.parse(renewTime) <= leaseDurationSeconds * 1000)) {
        throw new Error(`the Lease kube-system/${name} was last renewed at ${renewTime}`);
      }
    };
  const components: Readonly<Record<string, Check>> = {
    'controller-manager': leads('kube-controller-manager'),
    'etcd-0': async () => checks.find(({ name }) => name === 'etcd')?.check(),
    scheduler: leads('kube-scheduler'),
  };
  return {
    group: '',
    resource: 'componentstatuses',
    deprecation: 'v1 ComponentStatus is deprecated in v1.19+',
    list: () => Promise.all(Object.entries(components).map(([name, check]) => statusOf(name, check))),
  };
}

async function statusOf(name: string, check: Check): Promise<KubeObject> {
  const condition: ComponentCondition = { type: 'Healthy', status: 'True', message: 'ok' };
  try {
    await check();
  } catch (error) {
    Object.assign(condition, { status: 'False', message: '', error: messageOf(error) });
  }
  return { metadata: { name }, conditions: [condition] };
}
