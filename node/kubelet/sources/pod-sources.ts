import { parseTime } from '../../../api/meta/time.ts';
import { podReferences } from '../../../api/pods/pod-references.ts';
import type { ClusterTrustBundle } from '../../../api/types/certificates-v1.ts';
import type {
  ConfigMap,
  PersistentVolume,
  PersistentVolumeClaim,
  Pod,
  PodCertificateProjection,
  Secret,
  Service,
} from '../../../api/types/core-v1.ts';
import { machineTimeMs, type Clock } from '../../../base/clock.ts';
import { ifFound, isNotFound } from '../../../client/api-errors.ts';
import {
  clusterTrustBundles,
  configMaps,
  persistentVolumeClaims,
  persistentVolumes,
  runtimeClasses,
  secrets,
} from '../../../client/resources.ts';
import { atMost } from '../at-most.ts';
import { PodCertificates, type PodCredentials } from './pod-certificates.ts';
import { TokenCache, type IssuedToken, type TokenOptions } from './token-cache.ts';
import type { Informer, KubeClient } from '../../../client/types.ts';

/** Reads the objects to which pods refer. */
export interface PodSources {
  configMap(namespace: string, name: string): Promise<ConfigMap | undefined>;
  secret(namespace: string, name: string): Promise<Secret | undefined>;
  claim(namespace: string, name: string): Promise<PersistentVolumeClaim | undefined>;
  volume(name: string): Promise<PersistentVolume | undefined>;
  /** returns the handler of the pod's RuntimeClass, or '' if it names none. Rejects if the class does not exist */
  runtimeHandler(pod: Pod): Promise<string>;
  services(namespace: string): Service[];
  /** resolves when the Services have been read, or after a timeout */
  servicesKnown?(): Promise<unknown>;
  /** returns a pod-bound token for a service account. Undefined if the API server issues none */
  token(namespace: string, account: string, request: TokenOptions): Promise<string | undefined>;
  trustBundles(query: { readonly name?: string; readonly signerName?: string }): Promise<ClusterTrustBundle[]>;
  /** returns the certificate for a `podCertificate` projection; throws MissingSourceError until it is issued */
  certificate(pod: Pod, place: string, source: PodCertificateProjection): Promise<PodCredentials>;
}

export interface ApiPodSources extends PodSources {
  /** drops the cached objects that none of these pods refers to */
  retain(pods: readonly Pod[]): void;
}

const firstListMsMax = 10_000;
/** How long a read waits for the API server before it falls back to the cached answer, if there is one. */
const rereadMsMax = 5000;

function answerKeysOf(pod: Pod): string[] {
  const named = podReferences(pod);
  return [
    ...[...named.configMaps].map((name) => `configmap/${pod.metadata?.namespace}/${name}`),
    ...[...named.secrets].map((name) => `secret/${pod.metadata?.namespace}/${name}`),
    `runtimeclass/${pod.spec?.runtimeClassName}`,
  ];
}

/** `clock` measures the age of tokens and certificates. */
export function apiPodSources(client: KubeClient, services: Informer<Service>, clock: Clock): ApiPodSources {
  const nowMs = (): number => machineTimeMs(clock);
  const certificates = new PodCertificates(client, clock);
  const tokens = new TokenCache(
    (namespace, account, options) => requestToken(client, namespace, account, options, nowMs),
    clock,
  );
  /** the last response for each object (even "not found"), so that containers can restart while the API is down */
  const answers = new Map<string, Promise<unknown>>();
  async function orLastAnswer<T>(key: string, read: Promise<T>): Promise<T> {
    const keep = (): unknown => answers.set(key, read);
    const settled = read.then(keep, (error: unknown) => isNotFound(error) && keep());
    await atMost(rereadMsMax, settled, clock);
    return (answers.get(key) as Promise<T> | undefined) ?? read;
  }
  return {
    retain(pods) {
      if (answers.size === 0) return;
      const used = new Set(pods.flatMap(answerKeysOf));
      for (const key of answers.keys()) if (!used.has(key)) answers.delete(key);
    },
    configMap: (namespace, name) =>
      ifFound(orLastAnswer(`configmap/${namespace}/${name}`, client.resource(configMaps).get(name, namespace))),
    secret: (namespace, name) =>
      ifFound(orLastAnswer(`secret/${namespace}/${name}`, client.resource(secrets).get(name, namespace))),
    claim: (namespace, name) => ifFound(client.resource(persistentVolumeClaims).get(name, namespace)),
    volume: (name) => ifFound(client.resource(persistentVolumes).get(name)),
    async runtimeHandler({ spec }) {
      const name = spec?.runtimeClassName;
      return name
        ? (await orLastAnswer(`runtimeclass/${name}`, client.resource(runtimeClasses).get(name))).handler
        : '';
    },
    services: (namespace) => services.lister.list(namespace),
    servicesKnown: () => atMost(firstListMsMax, services.synced(), clock),
    token: tokens.get,
    async trustBundles({ name, signerName }) {
      const fieldSelector = name === undefined ? `spec.signerName=${signerName}` : `metadata.name=${name}`;
      return (await client.resource<ClusterTrustBundle>(clusterTrustBundles).list({ fieldSelector })).items;
    },
    certificate: (pod, place, source) => certificates.get(pod, place, source),
  };
}

interface TokenAnswer {
  readonly spec?: { readonly expirationSeconds?: number };
  readonly status?: { readonly token?: string; readonly expirationTimestamp?: string };
}

/** Returns the lifetime that the server granted to the token, which may differ from the requested lifetime. */
export function tokenLifeMs({ spec, status }: TokenAnswer, askedSeconds: number, nowMs: number): number {
  if (!status?.expirationTimestamp) return (spec?.expirationSeconds ?? askedSeconds) * 1000;
  return Math.max(0, parseTime(status.expirationTimestamp).seconds * 1000 - nowMs);
}

async function requestToken(
  client: KubeClient,
  namespace: string,
  account: string,
  { audience, expirationSeconds = 3600, pod }: TokenOptions,
  nowMs: () => number,
): Promise<IssuedToken | undefined> {
  const path = `/api/v1/namespaces/${encodeURIComponent(namespace)}/serviceaccounts/${encodeURIComponent(account)}/token`;
  const spec = {
    audiences: audience ? [audience] : [],
    expirationSeconds,
    boundObjectRef: { kind: 'Pod', apiVersion: 'v1', ...pod },
  };
  const body = { apiVersion: 'authentication.k8s.io/v1', kind: 'TokenRequest', spec };
  const answer = await ifFound(client.request<TokenAnswer>('POST', path, body));
  const token = answer?.status?.token;
  return token === undefined ? undefined : { token, lifeMs: tokenLifeMs(answer ?? {}, expirationSeconds, nowMs()) };
}

/** Returns the keys and bytes of a ConfigMap. */
export function configMapData(map: ConfigMap): Map<string, Buffer> {
  const out = new Map(Object.entries(map.data ?? {}).map(([key, text]) => [key, Buffer.from(text)]));
  for (const [key, base64] of Object.entries(map.binaryData ?? {})) out.set(key, Buffer.from(base64, 'base64'));
  return out;
}
export const secretData = (secret: Secret): Map<string, Buffer> =>
  new Map(Object.entries(secret.data ?? {}).map(([key, base64]) => [key, Buffer.from(base64, 'base64')]));
