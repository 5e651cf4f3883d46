import type { SubjectAccessReview } from '../../../api/types/authorization-v1.ts';
import type { Lease } from '../../../api/types/coordination-v1.ts';
import { timeoutSignal } from '../../../base/time/timeout.ts';
import { ifFound, isRefusedWrite } from '../../../client/api-errors.ts';
import type { StalledLoop } from '../../../client/stalled-loop.ts';
import { ApiError, type KubeClient } from '../../../client/types.ts';
import { everyPlace, type Layout } from '../../state/layout/layout.ts';
import { adminClient } from '../../state/pki/admin-client.ts';
import { askTimeoutMs } from './api-readiness.ts';

/** A live holder, such as the real kube-scheduler, renews its Lease every few seconds. */
const unrenewedMsMax = 30_000;
/** A Lease of at most this duration needs no repair, because a replica soon takes it over. */
const shortLeaseSeconds = 60;

export const isReplica = (holder: string, replicas: readonly string[]): boolean =>
  replicas.some((name) => holder.startsWith(`${name}_`));

/** Reports a long Lease whose holder is not a replica and does not renew it. The replicas wait until it expires. */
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

type Requester = Pick<KubeClient, 'request'>;
type Leaders = Readonly<Record<string, string>>;

/** For each control loop, one request that it cannot work without. */
const vitalRequests = [
  { name: 'kube-controller-manager', verb: 'create', resource: 'pods', subresource: '', text: 'create pods' },
  { name: 'kube-scheduler', verb: 'create', resource: 'pods', subresource: 'binding', text: 'bind pods to nodes' },
] as const;

type Loop = (typeof vitalRequests)[number];

/** Reports a control loop that lacks the RBAC permission for its vital request. */
async function denialOf(client: Requester, { name, text, ...resourceAttributes }: Loop): Promise<StalledLoop[]> {
  const path = '/apis/authorization.k8s.io/v1/subjectaccessreviews';
  const spec = { user: `system:${name}`, groups: ['system:authenticated'], resourceAttributes };
  const review = await client
    .request<SubjectAccessReview>('POST', path, { spec }, timeoutSignal(askTimeoutMs))
    .catch(() => undefined);
  // RBAC never sets `denied`, so that verdict comes from a webhook, and the advised restart would not help
  if (review?.status === undefined || review.status.allowed || review.status.denied === true) return [];
  const why = `no role allows ${spec.user} to ${text}. A restart restores the default roles and bindings`;
  return [{ name, why, repair: 'kuorum down && kuorum up' }];
}

const leasesPath = '/apis/coordination.k8s.io/v1/namespaces/kube-system/leases';
const listAdmission =
  'kubectl get -A quota,validatingadmissionpolicybindings,validatingwebhookconfigurations,mutatingwebhookconfigurations';

/** Writes a control loop's Lease in a dry run, and reports a refusal. `client` acts as the loop's user. */
async function refusalOf(client: Requester, { name }: Loop): Promise<StalledLoop[]> {
  const request = (method: string, path: string, lease?: Lease): Promise<Lease> =>
    client.request(method, leasesPath + path, lease, timeoutSignal(askTimeoutMs));
  const lease = await ifFound(request('GET', `/${name}`)).catch(() => null);
  if (lease === null) return [];
  try {
    if (lease === undefined) await request('POST', '?dryRun=All', { metadata: { name } });
    else await request('PUT', `/${name}?dryRun=All`, lease);
    return [];
  } catch (error) {
    if (!isRefusedWrite(error)) return [];
    const why = `writes of its Lease are refused (${error.message}). Change or delete the object that refuses them`;
    return [{ name, why, repair: listAdmission }];
  }
}

/** Reports stored objects of the commonly encrypted kinds that cannot be read. Some controllers need their list. */
export async function unreadableObjects(client: Requester): Promise<StalledLoop[]> {
  for (const kind of ['secrets', 'configmaps']) {
    // the selector matches nothing, so the answer is small
    const path = `/api/v1/${kind}?resourceVersion=0&labelSelector=kuorum.dev/none`;
    const error = await client.request('GET', path, undefined, timeoutSignal(askTimeoutMs)).catch((e: unknown) => e);
    if (!(error instanceof ApiError) || error.reason !== 'StorageReadError') continue;
    const why = `its controllers of ${kind} wait, because the API server ${error.message}. Make sure that the file of --encryption-provider-config has their key. Only if that key is lost, delete the objects as in docs/reference/security.md`;
    return [{ name: 'kube-controller-manager', why, repair: 'kuorum down && kuorum up', isPartial: true }];
  }
  return [];
}

/**
 * Reports the control loops that roles, admission or unreadable objects keep from working. Skips the roles and Leases
 * of those that another program has taken over.
 * `clientAs` returns a client that acts as a user, or as the admin.
 */
export async function deniedLoops(
  clientAs: (user?: string) => Requester,
  leaders: Leaders,
  replicas: readonly string[],
): Promise<StalledLoop[]> {
  const own = vitalRequests.filter(({ name }) => !leaders[name] || isReplica(leaders[name], replicas));
  const answers = own.map(async (loop) => {
    const denied = await denialOf(clientAs(), loop);
    return denied.length > 0 ? denied : refusalOf(clientAs(`system:${loop.name}`), loop);
  });
  return (await Promise.all([...answers, unreadableObjects(clientAs())])).flat();
}

/** Returns a status's stalled loops, plus `deniedLoops`. `kuorum status` skips that check, as programs poll it. */
export async function stalledLoops(
  layout: Layout,
  { leaders, stalled = [] }: { readonly leaders: Leaders | null; readonly stalled?: readonly StalledLoop[] },
): Promise<StalledLoop[]> {
  if (leaders === null) return [];
  const clients: KubeClient[] = [];
  const clientAs = (user?: string): KubeClient => {
    const client = adminClient(layout, [layout.balancerUrl], 'kuorum-status', user ? { impersonate: { user } } : {});
    clients.push(client);
    return client;
  };
  const replicas = everyPlace(layout).map(({ name }) => name);
  try {
    return [...stalled, ...(await deniedLoops(clientAs, leaders, replicas))];
  } finally {
    await Promise.all(clients.map((client) => client.close()));
  }
}
