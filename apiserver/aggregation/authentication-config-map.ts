import type { AuthSettings } from '../authorization/auth-settings.ts';
import type { PostStartHook } from '../bootstrap/post-start-hook.ts';
import type { KubeObject } from '../../api/meta/kube-object.ts';

const namespace = 'kube-system';
const name = 'extension-apiserver-authentication';

interface Settings extends Pick<AuthSettings, 'clientCa' | 'requestHeader'> {
  /** `latest` returns the CA certificates as last read from their files. If it has none, the configured ones apply */
  readonly tls?: { readonly latest?: () => { clientCa?: string; requestHeaderCa?: string } | undefined };
}

type Data = Record<string, string>;

function dataOf({ clientCa, requestHeader, tls }: Settings): Data {
  const latest = tls?.latest?.();
  const headers = requestHeader && {
    'requestheader-client-ca-file': latest?.requestHeaderCa ?? requestHeader.clientCa,
    'requestheader-allowed-names': JSON.stringify(requestHeader.allowedNames),
    'requestheader-username-headers': JSON.stringify(requestHeader.usernameHeaders),
    'requestheader-uid-headers': JSON.stringify(requestHeader.uidHeaders),
    'requestheader-group-headers': JSON.stringify(requestHeader.groupHeaders),
    'requestheader-extra-headers-prefix': JSON.stringify(requestHeader.extraHeaderPrefixes),
  };
  return { ...(clientCa !== undefined && { 'client-ca-file': latest?.clientCa ?? clientCa }), ...headers };
}

const isBundle = (key: string): boolean => key.endsWith('-ca-file');

/** Returns the certificates of a CA bundle or the strings of a JSON list; undefined if the text is neither. */
function itemsOf(key: string, text = ''): string[] | undefined {
  if (isBundle(key)) return text.match(/-----BEGIN CERTIFICATE-----[^-]+-----END CERTIFICATE-----/g) ?? undefined;
  try {
    const list: unknown = JSON.parse(text);
    return Array.isArray(list) && list.every((item) => typeof item === 'string') ? list : undefined;
  } catch {
    return undefined;
  }
}

/** Adds our missing items to a published value. It removes none, so servers with different settings do not fight. */
function merged(key: string, published: string | undefined, ours: string): string {
  const known = itemsOf(key, published);
  if (published === undefined || known === undefined) return ours;
  const missing = (itemsOf(key, ours) ?? []).filter((item) => !known.includes(item));
  if (missing.length === 0) return published;
  return isBundle(key) ? `${[...known, ...missing].join('\n')}\n` : JSON.stringify([...known, ...missing]);
}

/**
 * Publishes the trusted CA certificates for extension API servers. A server replaces a value when it starts and when
 * it reloads that value. At other times it only adds what is missing.
 */
export function authenticationConfigMapHook(settings: Settings): PostStartHook {
  /** our own values at the last run */
  let written: Data = {};
  /** Returns the data to store; undefined if the ConfigMap is up to date or cannot be changed. */
  const nextData = (present: KubeObject | undefined, data: Data): Data | undefined => {
    if (present?.['immutable'] === true) return undefined;
    const known = (present?.['data'] ?? {}) as Data;
    const changes = Object.entries(data)
      .map(([key, ours]) => [key, written[key] === ours ? merged(key, known[key], ours) : ours] as const)
      .filter(([key, value]) => value !== known[key]);
    return changes.length === 0 ? undefined : { ...known, ...Object.fromEntries(changes) };
  };
  return {
    name: 'start-cluster-authentication-info-controller',
    async run(store) {
      const ours = dataOf(settings);
      const present = await store.get('', 'configmaps', namespace, name);
      const data = nextData(present, ours);
      const empty = { apiVersion: 'v1', kind: 'ConfigMap', metadata: { name, namespace } };
      if (data && present) await store.update('', 'configmaps', { ...present, data });
      else if (data) await store.ensure('', 'configmaps', { ...empty, data });
      written = ours;
    },
    isUndone(store) {
      const ours = dataOf(settings);
      const isReloaded = Object.keys(ours).some((key) => ours[key] !== written[key]);
      return isReloaded || nextData(store.getCached('', 'configmaps', namespace, name), ours) !== undefined;
    },
  };
}
