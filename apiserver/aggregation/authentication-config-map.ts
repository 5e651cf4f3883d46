import type { KubeObject } from '../../api/meta/kube-object.ts';
import { machineTimeMs, systemClock } from '../../base/clock.ts';
import { decodeShape } from '../../base/json-shape.ts';
import { authoritiesOf } from '../authentication/certificate-chain.ts';
import type { PostStartHook } from '../bootstrap/post-start-hook.ts';
import type { AuthSettings } from '../authorization/auth-settings.ts';

const namespace = 'kube-system';
const name = 'extension-apiserver-authentication';

function dataOf({ clientCa, requestHeader }: Pick<AuthSettings, 'clientCa' | 'requestHeader'>): Record<string, string> {
  const headers = requestHeader && {
    'requestheader-client-ca-file': requestHeader.clientCa,
    'requestheader-allowed-names': JSON.stringify(requestHeader.allowedNames),
    'requestheader-username-headers': JSON.stringify(requestHeader.usernameHeaders),
    'requestheader-uid-headers': JSON.stringify(requestHeader.uidHeaders),
    'requestheader-group-headers': JSON.stringify(requestHeader.groupHeaders),
    'requestheader-extra-headers-prefix': JSON.stringify(requestHeader.extraHeaderPrefixes),
  };
  return { ...(clientCa !== undefined && { 'client-ca-file': clientCa }), ...headers };
}

const namesIn = (json: string): string[] => decodeShape(JSON.parse(json), { '[]': 'string' });

/** Adds our CAs or names to the stored ones, because other API servers may have other settings. Drops expired CAs. */
function merged(key: string, stored: string | undefined, own: string): string {
  if (stored === undefined || stored === own) return own;
  try {
    if (!key.endsWith('ca-file')) return JSON.stringify([...new Set([stored, own].flatMap(namesIn))]);
    const valid = authoritiesOf(stored).filter(({ validTo }) => Date.parse(validTo) > machineTimeMs(systemClock));
    return [...new Set([...valid, ...authoritiesOf(own)].map(String))].join('');
  } catch {
    return own; // the stored value is damaged
  }
}

const same = (a: Record<string, string>, b: Record<string, string>): boolean =>
  Object.keys(b).every((key) => a[key] === b[key]);

/** Publishes the trusted CA certificates for extension API servers, which read them at startup. */
export const authenticationConfigMapHook = (
  options: Pick<AuthSettings, 'clientCa' | 'requestHeader'>,
): PostStartHook => ({
  name: 'start-cluster-authentication-info-controller',
  async run(store) {
    const data = dataOf(options);
    const present = await store.get('', 'configmaps', namespace, name);
    if (present === undefined) {
      const object = { apiVersion: 'v1', kind: 'ConfigMap', metadata: { name, namespace }, data };
      if (Object.keys(data).length > 0) await store.ensure('', 'configmaps', object);
      return;
    }
    const known = (present['data'] ?? {}) as Record<string, string>;
    for (const [key, own] of Object.entries(data)) data[key] = merged(key, known[key], own);
    if (same(known, data)) return;
    const changed: KubeObject = { ...structuredClone(present), data: { ...known, ...data } };
    await store.update('', 'configmaps', changed);
  },
  isUndone: (store) =>
    store.getCached('', 'configmaps', namespace, name) === undefined && Object.keys(dataOf(options)).length > 0,
});
