/** Claims of service account tokens, and the check that the objects they name still exist. */
import { invalidSinceLabel } from '../../api/meta/legacy-tokens.ts';
import { timingSafeEqual } from 'node:crypto';
import type { KubeObject } from '../../api/meta/kube-object.ts';
import type { ObjectStore } from '../objects/object-store.ts';
import { serviceAccountGroups, serviceAccountUser, type User } from '../../api/meta/user.ts';
import { markTokenUsed } from './legacy-token-tracking.ts';

/**
 * A token stays valid for this long after the deletion timestamp of its service account or bound object, because
 * programs may still need the token during shutdown.
 */
export const leewayMs = 60_000;

interface NamedReference {
  readonly name: string;
  /** absent for a pod's node if that node does not exist */
  readonly uid?: string;
}

/** The token's `kubernetes.io` claim: its service account, and the object that the token is bound to. */
export interface PrivateClaims {
  readonly namespace: string;
  readonly serviceaccount: NamedReference;
  readonly pod?: NamedReference;
  readonly secret?: NamedReference;
  readonly node?: NamedReference;
  /** the expiry that the client requested, in seconds since 1970; set only if the server extended the lifetime */
  readonly warnafter?: number;
}

export const claimName = 'kubernetes.io';
export const legacyIssuer = 'kubernetes/serviceaccount';
const legacyPrefix = 'kubernetes.io/serviceaccount/';

interface Bindable {
  readonly claim: 'pod' | 'secret' | 'node';
  readonly resource: string;
  readonly namespaced: boolean;
}

/** The kinds that a token can be bound to, with their names in claims. */
export const bindable: Readonly<Record<string, Bindable>> = {
  Pod: { claim: 'pod', resource: 'pods', namespaced: true },
  Secret: { claim: 'secret', resource: 'secrets', namespaced: true },
  Node: { claim: 'node', resource: 'nodes', namespaced: false },
};

/** True if the object does not exist, has another uid, or has been terminating for too long. */
function isGone(object: KubeObject | undefined, uid: string | undefined, nowMs: number): boolean {
  if (object?.metadata === undefined || object.metadata.uid !== uid) return true;
  const { deletionTimestamp } = object.metadata;
  return deletionTimestamp !== undefined && Date.parse(deletionTimestamp) < nowMs - leewayMs;
}

/** True if the token's account and the object that it is bound to still exist. */
export async function boundObjectsExist(own: PrivateClaims, store: ObjectStore, nowMs: number): Promise<boolean> {
  const account = await store.get('', 'serviceaccounts', own.namespace, own.serviceaccount.name);
  if (isGone(account, own.serviceaccount.uid, nowMs)) return false;
  for (const { claim, resource, namespaced } of Object.values(bindable)) {
    const bound = own[claim];
    // A pod's token also names its node, but only the pod must exist.
    if (bound === undefined || (claim === 'node' && own.pod !== undefined)) continue;
    if (isGone(await store.get('', resource, namespaced ? own.namespace : '', bound.name), bound.uid, nowMs))
      return false;
  }
  return true;
}

const textClaim = (claims: Record<string, unknown>, name: string): string => {
  const value = claims[`${legacyPrefix}${name}`];
  return typeof value === 'string' ? value : '';
};

function sameToken(stored: unknown, token: string): boolean {
  if (typeof stored !== 'string') return false;
  const a = Buffer.from(stored, 'base64');
  const b = Buffer.from(token);
  return a.length === b.length && timingSafeEqual(a, b);
}

/** Checks a legacy token, which has no expiry. The token must still be in its Secret, and its account must exist. */
export async function legacyAccount(
  claims: Record<string, unknown>,
  token: string,
  store: ObjectStore,
  nowMs: number,
): Promise<PrivateClaims | undefined> {
  const namespace = textClaim(claims, 'namespace');
  const secretName = textClaim(claims, 'secret.name');
  const account = { name: textClaim(claims, 'service-account.name'), uid: textClaim(claims, 'service-account.uid') };
  if ([namespace, secretName, account.name, account.uid].includes('')) return undefined;
  if (claims['sub'] !== serviceAccountUser(namespace, account.name)) return undefined;
  const secret = await store.get('', 'secrets', namespace, secretName);
  const stored = (secret?.['data'] as Record<string, unknown> | undefined)?.['token'];
  if (secret === undefined || secret.metadata?.deletionTimestamp !== undefined || !sameToken(stored, token))
    return undefined;
  const found = await store.get('', 'serviceaccounts', namespace, account.name);
  if (found?.metadata?.uid !== account.uid || found.metadata.deletionTimestamp !== undefined) return undefined;
  // Record the use of an invalidated token too, so that the controller that deletes unused tokens keeps its Secret.
  await markTokenUsed(secret, store, nowMs);
  if (secret.metadata?.labels?.[invalidSinceLabel]) return undefined;
  return { namespace, serviceaccount: account };
}

export function accountUser(own: PrivateClaims, jti: unknown): User {
  const extra: Record<string, string[]> = {};
  if (typeof jti === 'string') extra['authentication.kubernetes.io/credential-id'] = [`JTI=${jti}`];
  for (const claim of ['pod', 'node'] as const) {
    const bound = own[claim];
    if (bound === undefined) continue;
    extra[`authentication.kubernetes.io/${claim}-name`] = [bound.name];
    if (bound.uid) extra[`authentication.kubernetes.io/${claim}-uid`] = [bound.uid];
  }
  return {
    name: serviceAccountUser(own.namespace, own.serviceaccount.name),
    uid: own.serviceaccount.uid,
    groups: serviceAccountGroups(own.namespace),
    ...(Object.keys(extra).length > 0 && { extra }),
  };
}
