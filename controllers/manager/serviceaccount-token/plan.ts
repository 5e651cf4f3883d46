import { utf8ToBase64 } from '../../../api/meta/base64.ts';
import { serviceAccountUser } from '../../../api/meta/user.ts';
import type { Secret, ServiceAccount } from '../../../api/types/core-v1.ts';

export const tokenSecretType = 'kubernetes.io/service-account-token';
/** Selects the Secrets that hold tokens of service accounts. */
export const tokenSecrets = { fieldSelector: `type=${tokenSecretType}` };
const nameAnnotation = 'kubernetes.io/service-account.name';
const uidAnnotation = 'kubernetes.io/service-account.uid';

export const accountOf = ({ metadata }: Secret): { readonly name: string; readonly uid: string } => ({
  name: metadata?.annotations?.[nameAnnotation] ?? '',
  uid: metadata?.annotations?.[uidAnnotation] ?? '',
});

/** The JWT claims of a legacy token. It has no expiry, and is valid as long as its Secret exists. */
export const legacyClaims = (account: ServiceAccount, secret: Secret): Record<string, string> => {
  const { namespace = '', name = '', uid = '' } = account.metadata ?? {};
  return {
    iss: 'kubernetes/serviceaccount',
    'kubernetes.io/serviceaccount/namespace': namespace,
    'kubernetes.io/serviceaccount/secret.name': secret.metadata?.name ?? '',
    'kubernetes.io/serviceaccount/service-account.name': name,
    'kubernetes.io/serviceaccount/service-account.uid': uid,
    sub: serviceAccountUser(namespace, name),
  };
};

export type TokenPlan =
  | { readonly action: 'none' }
  /** delete the Secret, because its service account does not exist */
  | { readonly action: 'delete' }
  /** write the Secret, with a new token if it has none */
  | { readonly action: 'fill'; readonly secret: Secret; readonly needsToken: boolean };

/** Plans the changes to a token Secret. `account` is undefined if the Secret's service account does not exist. */
export function planToken(secret: Secret, account: ServiceAccount | undefined, rootCa: string | undefined): TokenPlan {
  const named = accountOf(secret);
  if (secret.type !== tokenSecretType || named.name === '' || secret.metadata?.deletionTimestamp)
    return { action: 'none' };
  const uid = account?.metadata?.uid;
  if (uid === undefined || (named.uid !== '' && named.uid !== uid)) return { action: 'delete' };
  const data = { ...secret.data };
  if (rootCa !== undefined) data['ca.crt'] = utf8ToBase64(rootCa);
  data['namespace'] ||= utf8ToBase64(secret.metadata?.namespace ?? '');
  const needsToken = !data['token'];
  const isSame = data['ca.crt'] === secret.data?.['ca.crt'] && data['namespace'] === secret.data?.['namespace'];
  if (!needsToken && isSame) return { action: 'none' };
  const annotations = { ...secret.metadata?.annotations, [nameAnnotation]: named.name, [uidAnnotation]: uid };
  return { action: 'fill', secret: { ...secret, metadata: { ...secret.metadata, annotations }, data }, needsToken };
}
