/** A node on containerd, with `kuorum kubelet` or the real kubelet. */
import { mkdir, writeFile } from 'node:fs/promises';
import { join } from 'node:path';
import { loadState } from '../../cluster/state/layout/state.ts';
import { issueCertificate } from '../../base/crypto/certificate.ts';
import { readPair } from '../../cluster/state/pki/pem-files.ts';
import { kubeconfigFor } from '../../cluster/state/kubeconfig/kubeconfig-file.ts';
import { kuorumProgram } from '../../testing/local-cluster.ts';
import type { Maker } from '../testing/maker.ts';
import { isolatedKubeletConfig } from '../testing/modest-kubelet.ts';
import { findPeer } from '../../testing/peers.ts';

export interface NodeSettings {
  readonly name: string;
  readonly ip: string;
  /** the folder of the cluster that the node joins */
  readonly dataDir: string;
  /** an existing folder for the node's files */
  readonly folder: string;
  /** containerd's socket, `unix://…` */
  readonly endpoint: string;
  readonly dnsIp: string;
  readonly clusterDomain: string;
}

export interface Command {
  readonly command: string;
  readonly args: readonly string[];
  readonly env?: Record<string, string>;
}

/** Writes the node's certificate, key and kubeconfig, and returns their paths. */
async function writeIdentity({ name, ip, dataDir }: NodeSettings) {
  const pki = join(dataDir, 'pki');
  const subject = {
    commonName: `system:node:${name}`,
    organizations: ['system:nodes'],
    names: [name, ip],
    usages: ['client', 'server'],
  } as const;
  const { cert, key } = await issueCertificate(readPair(pki, 'ca'), subject, 1);
  const files = {
    ca: join(pki, 'ca.crt'),
    cert: join(pki, `${name}.crt`),
    key: join(pki, `${name}.key`),
    kubeconfig: join(pki, `${name}.kubeconfig`),
  };
  await writeFile(files.cert, cert);
  await writeFile(files.key, key, { mode: 0o600 });
  await writeFile(files.kubeconfig, kubeconfigFor(loadState(dataDir), name), { mode: 0o600 });
  return files;
}

type Identity = Awaited<ReturnType<typeof writeIdentity>>;

function ourKubelet({ name, ip, folder, endpoint, dnsIp, clusterDomain }: NodeSettings, identity: Identity): Command {
  return kuorumProgram([
    'kubelet',
    `--kubeconfig=${identity.kubeconfig}`,
    `--hostname-override=${name}`,
    `--node-ip=${ip}`,
    `--address=${ip}`,
    `--tls-cert-file=${identity.cert}`,
    `--tls-private-key-file=${identity.key}`,
    `--client-ca-file=${identity.ca}`,
    `--root-dir=${join(folder, name)}`,
    `--container-runtime-endpoint=${endpoint}`,
    `--cluster-dns=${dnsIp}`,
    `--cluster-domain=${clusterDomain}`,
  ]);
}

/**
 * Returns the real kubelet's command. Whatever its flags say, that kubelet also writes to /var/lib/kubelet and
 * /var/log.
 */
async function realKubelet(settings: NodeSettings, identity: Identity): Promise<Command> {
  const { name, ip, endpoint, dnsIp, clusterDomain } = settings;
  const folder = join(settings.folder, name);
  const configuration = {
    ...isolatedKubeletConfig,
    address: ip,
    healthzPort: 0,
    authentication: { x509: { clientCAFile: identity.ca }, anonymous: { enabled: false }, webhook: { enabled: true } },
    authorization: { mode: 'Webhook' },
    tlsCertFile: identity.cert,
    tlsPrivateKeyFile: identity.key,
    containerRuntimeEndpoint: endpoint,
    clusterDNS: [dnsIp],
    clusterDomain,
    podLogsDir: join(folder, 'logs'),
  };
  await mkdir(folder, { recursive: true });
  await writeFile(join(folder, 'config.json'), JSON.stringify(configuration));
  const args = [
    `--config=${join(folder, 'config.json')}`,
    `--kubeconfig=${identity.kubeconfig}`,
    `--root-dir=${join(folder, 'root')}`,
    `--cert-dir=${join(folder, 'pki')}`,
    `--hostname-override=${name}`,
    `--node-ip=${ip}`,
  ];
  return { command: findPeer('kubelet') ?? 'kubelet', args };
}

/** Prepares a node's files, and returns the command that runs its kubelet. */
export async function kubeletCommand(maker: Maker, settings: NodeSettings): Promise<Command> {
  const identity = await writeIdentity(settings);
  return maker === 'kuorum' ? ourKubelet(settings, identity) : realKubelet(settings, identity);
}
