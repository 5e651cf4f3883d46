import type { SubjectAccessReview } from '../../../api/types/authorization-v1.ts';
import type { Lease } from '../../../api/types/coordination-v1.ts';
import { systemClock } from '../../../base/clock.ts';
import { timeoutSignal } from '../../../base/time/timeout.ts';
import { ifFound, isRefusedWrite } from '../../../client/api-errors.ts';
import type { KubeClient } from '../../../client/types.ts';
import { everyPlace } from '../../state/layout/layout.ts';
import type { Layout } from '../../state/layout/layout.ts';
import { adminClient } from '../../state/pki/admin-client.ts';
import { askTimeoutMs } from './api-readiness.ts';

/** Why the controllers or the scheduler cannot work, although their replicas are healthy. */
export interface StalledLoop {
  /** `kube-controller-manager` or `kube-scheduler` */
  readonly name: string;
  readonly why: string;
  /** the command that cures it, or that shows what to change */
  readonly repair: string;
}

/** A live holder, such as the real kube-scheduler, renews its Lease every few seconds. */
const unrenewedMsMax = 30_000;
/** A Lease of at most this duration needs no repair, because a replica soon takes it over. */
const shortLeaseSeconds = 60;

const isReplica = (holder: string, replicas: readonly string[]): boolean =>
  replicas.some((name) => holder.startsWith(`${name}_`));

/** Reports a long Lease whose holder is no replica and does not renew it. The replicas wait until it expires. */
export function abandonedLease({ metadata, spec }: Lease, replicas: readonly string[], nowMs: number): StalledLoop[] {
  const { holderIdentity: holder = '', leaseDurationSeconds: seconds = 0, renewTime } = spec ?? {};
  if (holder === '' || isReplica(holder, replicas) || seconds <= shortLeaseSeconds) return [];
  const unrenewedMs = nowMs - Date.parse(renewTime ?? metadata?.creationTimestamp ?? '');
  if (unrenewedMs <= unrenewedMsMax) return [];
  const name = metadata?.name ?? '';
  const age = `was last renewed ${Math.round(unrenewedMs / 1000)} s ago`;
  const why = `its Lease lasts ${seconds} s, is held by "${holder}", which is no replica, and ${age}`;
  return [{ name, why, repair: `kubectl -n kube-system delete lease ${name}` }];
}

type Leaders = Readonly<Record<string, string>>;

/** For each control loop, one request that it cannot work without. */
const vitalRequests = [
  { name: 'kube-controller-manager', verb: 'create', resource: 'pods', subresource: '', text: 'create pods' },
  { name: 'kube-scheduler', verb: 'create', resource: 'pods', subresource: 'binding', text: 'bind pods to nodes' },
] as const;

/** Reports the control loops that the API server denies their work. Skips those that another program has taken over. */
export async function deniedLoops(
  client: Pick<KubeClient, 'request'>,
  leaders: Leaders,
  replicas: readonly string[],
): Promise<StalledLoop[]> {
  const path = '/apis/authorization.k8s.io/v1/subjectaccessreviews';
  const own = vitalRequests.filter(({ name }) => !leaders[name] || isReplica(leaders[name], replicas));
  const answers = own.map(async ({ name, text, ...resourceAttributes }) => {
    const spec = { user: `system:${name}`, groups: ['system:authenticated'], resourceAttributes };
    const review = await client
      .request<SubjectAccessReview>('POST', path, { spec }, timeoutSignal(askTimeoutMs))
      .catch(() => undefined);
    // RBAC never sets `denied`; a restart would not change the verdict of a webhook
    if (review?.status === undefined || review.status.allowed || review.status.denied === true) return [];
    const why = `no role allows ${spec.user} to ${text}. A restart restores the default roles and bindings`;
    return [{ name, why, repair: 'kuorum down && kuorum up' }];
  });
  return (await Promise.all(answers)).flat();
}

const leasesPath = '/apis/coordination.k8s.io/v1/namespaces/kube-system/leases';
const listAdmission =
  'kubectl get -A quota,validatingadmissionpolicybindings,validatingwebhookconfigurations,mutatingwebhookconfigurations';

const isHeld = ({ spec }: Lease, nowMs: number): boolean =>
  Boolean(spec?.holderIdentity) && Date.parse(spec?.renewTime ?? '') + (spec?.leaseDurationSeconds ?? 0) * 1000 > nowMs;

/** Reports the control loops whose Lease is free, but cannot be taken because admission refuses the write. */
export async function refusedLoops(client: Pick<KubeClient, 'request'>, nowMs: number): Promise<StalledLoop[]> {
  const request = (method: string, path: string, lease?: Lease): Promise<Lease> =>
    client.request(method, leasesPath + path, lease, timeoutSignal(askTimeoutMs));
  const answers = vitalRequests.map(async ({ name }) => {
    try {
      const lease = await ifFound(request('GET', `/${name}`));
      if (lease === undefined) await request('POST', '?dryRun=All', { metadata: { name } });
      else if (!isHeld(lease, nowMs)) await request('PUT', `/${name}?dryRun=All`, lease);
      return [];
    } catch (error) {
      if (!isRefusedWrite(error)) return [];
      const why = `writes of its Lease are refused (${error.message}). Change or delete the object that refuses them`;
      return [{ name, why, repair: listAdmission }];
    }
  });
  return (await Promise.all(answers)).flat();
}

/** Adds the denied and refused loops to those of a status. `status` itself omits them, because programs poll it. */
export async function stalledLoops(
  layout: Layout,
  { leaders, stalled = [] }: { readonly leaders: Leaders | null; readonly stalled?: readonly StalledLoop[] },
): Promise<StalledLoop[]> {
  if (leaders === null) return [];
  const client = adminClient(layout, [layout.balancerUrl], 'kuorum-status');
  const replicas = everyPlace(layout).map(({ name }) => name);
  try {
    const more = await Promise.all([deniedLoops(client, leaders, replicas), refusedLoops(client, systemClock.nowMs())]);
    return [...stalled, ...more.flat()];
  } finally {
    await client.close();
  }
}
