/** Checks who may set certain fields of ResourceClaims. Cannot be disabled: Kubernetes does this in validation. */
import { semanticEqual } from '../../api/meta/deep-equal.ts';
import { forbidden, type FieldError } from '../../api/meta/field-error.ts';
import { newInvalid } from '../../api/meta/status.ts';
import type { User } from '../../api/meta/user.ts';
import type { ResourceClaim, ResourceClaimStatus, ResourceClaimTemplate } from '../../api/types/resource-v1.ts';
import { forbidden as denial } from '../authorization/authorization-stage.ts';
import type { Authorizer } from '../authorization/authorizer.ts';
import type { AdmissionPlugin, AdmissionRequest } from '../objects/admission-plugin.ts';
import type { ObjectStore } from '../objects/object-store.ts';
import { type RequestInfo, resourceRequest } from '../request/request-info.ts';

const group = 'resource.k8s.io';
const adminLabel = 'resource.kubernetes.io/admin-access';

const statusOf = (claim: unknown): ResourceClaimStatus => (claim as ResourceClaim | undefined)?.status ?? {};

/** Returns the path of the first field in which a write requests admin access to a device. */
function adminAccessPath({ operation, subresource, entry, object, old }: AdmissionRequest): string | undefined {
  if (subresource === 'status' && statusOf(old).allocation === undefined) {
    const index = statusOf(object).allocation?.devices?.results?.findIndex(({ adminAccess }) => adminAccess) ?? -1;
    return index < 0 ? undefined : `status.allocation.devices.results[${index}].adminAccess`;
  }
  if (operation !== 'CREATE') return undefined;
  const isClaim = entry.info.resource === 'resourceclaims';
  const spec = isClaim ? (object as ResourceClaim).spec : (object as ResourceClaimTemplate).spec?.spec;
  // in v1beta1, `adminAccess` is on the request itself, not under `exactly`
  const asks = spec?.devices?.requests?.map((each) => (each.exactly ?? each) as { adminAccess?: boolean });
  const index = asks?.findIndex(({ adminAccess }) => adminAccess) ?? -1;
  return index < 0 ? undefined : `spec.devices.requests[${index}].adminAccess`;
}

async function adminAccessErrors(store: ObjectStore, request: AdmissionRequest): Promise<FieldError[]> {
  const path = adminAccessPath(request);
  if (path === undefined) return [];
  const namespace = await store.get('', 'namespaces', '', request.namespace);
  if (namespace?.metadata?.labels?.[adminLabel] === 'true') return [];
  const why = `admin access to devices requires the \`${adminLabel}: true\` label on the containing namespace`;
  return [forbidden(path, why)];
}

/** Returns the drivers whose entries in `status.devices` differ. */
function changedDrivers({ devices: now = [] }: ResourceClaimStatus, { devices: before = [] }: ResourceClaimStatus) {
  const lacking = (some: typeof now, others: typeof now): typeof now =>
    some.filter((device) => !others.some((other) => semanticEqual(device, other)));
  return [...new Set([...lacking(now, before), ...lacking(before, now)].map(({ driver }) => driver))].sort();
}

/** True if the claim is allocated on exactly one node, and the user is the service account of a pod on that node. */
function isOnAllocatedNode({ name, extra }: User, { allocation }: ResourceClaimStatus): boolean {
  const values = extra?.['authentication.kubernetes.io/node-name'];
  const nodeSelectorTerms = [{ matchFields: [{ key: 'metadata.name', operator: 'In', values }] }];
  const isOfPod = name.startsWith('system:serviceaccount:') && values?.length === 1;
  return isOfPod && semanticEqual(allocation?.nodeSelector, { nodeSelectorTerms });
}

/**
 * Returns undefined if the user is allowed at least one of the verbs; otherwise the denial message for the first verb.
 */
async function denialOf(
  authorizer: Authorizer,
  user: User,
  verbs: readonly string[],
  part: Pick<RequestInfo, 'version' | 'subresource' | 'namespace' | 'name'>,
): Promise<string | undefined> {
  let first: string | undefined;
  for (const verb of verbs) {
    const info = resourceRequest(verb, { group, resource: 'resourceclaims', ...part });
    const { allowed, reason } = await authorizer.authorize(user, info);
    if (allowed) return undefined;
    first ??= denial(user, info, reason).message;
  }
  return first;
}

/**
 * Schedulers need `resourceclaims/binding` to allocate and reserve, and drivers need `resourceclaims/driver` to update
 * device status.
 */
async function statusErrors(authorizer: Authorizer, request: AdmissionRequest): Promise<FieldError[]> {
  const { user, verb = 'update', namespace, subresource, entry } = request;
  if (user === undefined || subresource !== 'status') return [];
  const now = statusOf(request.object);
  const before = statusOf(request.old);
  const { version } = entry.info;
  const errors: FieldError[] = [];
  if (!semanticEqual(now.allocation, before.allocation) || !semanticEqual(now.reservedFor, before.reservedFor)) {
    const why = await denialOf(authorizer, user, [verb], { version, subresource: 'binding', namespace: '', name: '' });
    const needs = `changing status.allocation or status.reservedFor requires resource="resourceclaims/binding"`;
    if (why !== undefined) errors.push(forbidden('status.allocation', `${needs}, verb="${verb}" permission: ${why}`));
  }
  const verbs = [...(isOnAllocatedNode(user, now) ? [`associated-node:${verb}`] : []), `arbitrary-node:${verb}`];
  for (const name of now.allocation ? changedDrivers(now, before) : []) {
    const why = await denialOf(authorizer, user, verbs, { version, subresource: 'driver', namespace, name });
    const needs = `changing status.devices requires resource="resourceclaims/driver", verb="[${verbs.join(' ')}]"`;
    if (why !== undefined) errors.push(forbidden('status.devices', `${needs} permission: ${why}`));
  }
  return errors;
}

export const resourceClaimPermissions = (store: ObjectStore, authorizer: Authorizer): AdmissionPlugin => ({
  name: 'ResourceClaimPermissions',
  resources: [`resourceclaims.${group}`, `resourceclaimtemplates.${group}`],
  async validate(request) {
    const errors = [...(await adminAccessErrors(store, request)), ...(await statusErrors(authorizer, request))];
    const name = request.object?.metadata?.name ?? request.name;
    if (errors.length > 0) throw newInvalid({ group, kind: request.entry.info.kind }, name, errors);
  },
});
