import { existsSync } from 'node:fs';
import { join, resolve } from 'node:path';
import { systemRandom } from '../../base/random.ts';
import { machineTimeMs, systemClock } from '../../base/clock.ts';
import { messageOf } from '../../base/message-of.ts';
import type { Log } from '../../base/log.ts';
import { familyItems } from '../../base/net/ip-block.ts';
import type { ClientPem } from '../../base/crypto/client-pem.ts';
import { createKubeClient } from '../../client/kube-client.ts';
import type { ClientConfig, KubeClient } from '../../client/types.ts';
import { CertificateStore, lifetimeOf } from '../../node/kubelet/certificates/certificate-store.ts';
import type { CertificatePair } from '../../node/kubelet/certificates/request-certificate.ts';
import { RotatingCertificate } from '../../node/kubelet/certificates/rotating-certificate.ts';
import type { KubeletSettings } from '../../node/kubelet/configuration/fields.ts';
import { writeWhole } from '../../base/files/write-whole.ts';
import type { FlagValues } from '../flags/flags.ts';
import type { Part } from '../../cluster/process.ts';
import { configOf } from './client-of.ts';

export const certificateFolder = (values: FlagValues): string =>
  values.optional('cert-dir') ?? join(values.text('root-dir'), 'pki');

const configFrom = (path: string): ClientConfig => configOf(path, 'kuorum-kubelet');

/** Returns a kubeconfig with the cluster of the bootstrap kubeconfig. `pem` is the path of the key pair file. */
const kubeconfigText = ({ servers, ca, insecureSkipTlsVerify, tlsServerName }: ClientConfig, pem: string): string =>
  `${JSON.stringify(
    {
      apiVersion: 'v1',
      kind: 'Config',
      clusters: [
        {
          name: 'default-cluster',
          cluster: {
            server: servers[0],
            'insecure-skip-tls-verify': insecureSkipTlsVerify,
            'tls-server-name': tlsServerName,
            ...(ca && { 'certificate-authority-data': Buffer.from(ca).toString('base64') }),
          },
        },
      ],
      users: [{ name: 'default-auth', user: { 'client-certificate': pem, 'client-key': pem } }],
      contexts: [{ name: 'default-context', context: { cluster: 'default-cluster', user: 'default-auth' } }],
      'current-context': 'default-context',
    },
    undefined,
    2,
  )}\n`;

const pairIn = ({ cert, key }: ClientConfig): CertificatePair | undefined =>
  cert === undefined || key === undefined ? undefined : { cert, key };

/** Returns undefined if the file is missing, or if it is unusable and the kubelet can bootstrap a new one. */
function existingConfig(kubeconfig: string, canBootstrap: boolean, log: Log): ClientConfig | undefined {
  if (!existsSync(kubeconfig)) return undefined;
  try {
    return configFrom(kubeconfig);
  } catch (error) {
    if (!canBootstrap) throw error;
    log.warn({ error: messageOf(error) }, 'cannot use the kubeconfig; bootstrapping again');
    return undefined;
  }
}

/**
 * Returns a kubelet's client.
 * If there is no certificate yet, or it has expired, requests one with the credentials of --bootstrap-kubeconfig.
 */
export async function kubeletClient(
  values: FlagValues,
  { rotateCertificates }: KubeletSettings,
  nodeName: string,
  log: Log,
): Promise<{ readonly client: KubeClient; readonly parts: readonly Part[] }> {
  const path = values.text('kubeconfig');
  const bootstrap = values.optional('bootstrap-kubeconfig');
  const stopsClient = (client: KubeClient): Part => ({ name: 'client', stop: () => client.close() });
  const plainClient = () => {
    const client = createKubeClient(configFrom(path));
    return { client, parts: [stopsClient(client)] };
  };
  if (bootstrap === undefined && !rotateCertificates) return plainClient();
  const existing = existingConfig(path, bootstrap !== undefined, log);
  const store = new CertificateStore(certificateFolder(values), 'kubelet-client');
  const need = { nodeName, use: 'client' } as const;
  const chance = systemRandom.next();
  const initial = existing && pairIn(existing);
  const bootstrapClient = bootstrap === undefined ? undefined : () => createKubeClient(configFrom(bootstrap));
  const options = { store, need, initial, bootstrapClient, clock: systemClock, log, chance };
  const certificate = await RotatingCertificate.open(options);
  const hasExpired = initial !== undefined && lifetimeOf(initial).untilMs <= machineTimeMs(systemClock);
  const needsBootstrap = bootstrap !== undefined && (existing === undefined || hasExpired);
  if (!needsBootstrap && !rotateCertificates) return plainClient();
  if (needsBootstrap) {
    const config = configFrom(bootstrap);
    const client = createKubeClient(config);
    try {
      if (certificate.pair === undefined) await certificate.ask(client);
    } finally {
      await client.close();
    }
    await writeWhole(path, kubeconfigText(config, resolve(store.currentPath)));
  }
  const config = configFrom(path);
  let presented: ClientPem = { ca: config.ca, ...(certificate.pair ?? { cert: config.cert, key: config.key }) };
  const current = (): ClientPem => {
    const { pair } = certificate;
    if (pair !== undefined && pair.cert !== presented.cert) presented = { ca: config.ca, ...pair };
    return presented;
  };
  const client = createKubeClient({ ...config, ...presented, current });
  if (rotateCertificates) certificate.rotate(client);
  return { client, parts: [stopsClient(client), { name: 'client certificate', stop: () => certificate.stop() }] };
}

/**
 * Returns the kubelet's serving certificate, which the cluster signs. The server uses the self-signed pair `own` until
 * the signing request is approved.
 */
export async function servingCertificate(
  values: FlagValues,
  nodeName: string,
  client: KubeClient,
  own: CertificatePair,
  log: Log,
) {
  const store = new CertificateStore(certificateFolder(values), 'kubelet-server');
  const need = { nodeName, use: 'server', names: [nodeName, ...familyItems(values.text('node-ip'))] } as const;
  const chance = systemRandom.next();
  const certificate = await RotatingCertificate.open({ store, need, clock: systemClock, log, chance });
  certificate.rotate(client);
  let presented = certificate.pair ?? own;
  const renewed = (): CertificatePair | undefined => {
    const { pair } = certificate;
    if (pair === undefined || pair === presented) return undefined;
    presented = pair;
    return pair;
  };
  const part: Part = { name: 'server certificate', stop: () => certificate.stop() };
  return { pair: presented, renewed, part };
}
