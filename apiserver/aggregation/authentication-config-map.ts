import type { KubeObject } from '../../api/meta/kube-object.ts';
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
    if (same(known, data)) return;
    const changed: KubeObject = { ...structuredClone(present), data: { ...known, ...data } };
    await store.update('', 'configmaps', changed);
  },
  isUndone: (store) =>
    store.getCached('', 'configmaps', namespace, name) === undefined && Object.keys(dataOf(options)).length > 0,
});
