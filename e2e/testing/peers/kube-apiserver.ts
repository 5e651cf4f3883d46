import { spawn } from 'node:child_process';
import { generateKeyPairSync } from 'node:crypto';
import { writeFileSync } from 'node:fs';
import { join } from 'node:path';
import { stringify } from 'yaml';
import { eventually } from '../../../testing/eventually.ts';
import { kuorumProgram } from '../../../testing/local-cluster.ts';
import { freePort } from '../../../testing/ports.ts';
import { Rest } from '../rest.ts';
import { CertificateFolder } from '../store-certificates.ts';

const readyMsMax = 240_000;
const logBytesMax = 400_000;

export interface KubeApiserver {
  readonly url: string;
  /** the path of an administrator's kubeconfig */
  readonly kubeconfig: string;
  /** the path of the authority's certificate, which pods get */
  readonly caFile: string;
  readonly log: () => string;
  readonly isAlive: () => boolean;
  stop(): Promise<void>;
}

export interface KubeApiserverOptions {
  /** the path of a real kube-apiserver, or `kuorum` */
  readonly program: string;
  /** the folder for its files */
  readonly folder: string;
  readonly etcdServers: readonly string[];
  /** the folder with `client.crt`, its certificate for the store */
  readonly etcdCertificates: CertificateFolder;
  readonly flags?: readonly string[];
}

function writeServiceAccountKeys(folder: string): { privateKey: string; publicKey: string } {
  const { privateKey, publicKey } = generateKeyPairSync('rsa', {
    modulusLength: 2048,
    privateKeyEncoding: { type: 'pkcs8', format: 'pem' },
    publicKeyEncoding: { type: 'spki', format: 'pem' },
  });
  const paths = { privateKey: join(folder, 'sa.key'), publicKey: join(folder, 'sa.pub') };
  writeFileSync(paths.privateKey, privateKey, { mode: 0o600 });
  writeFileSync(paths.publicKey, publicKey);
  return paths;
}

const base64 = (text: string): string => Buffer.from(text).toString('base64');

function kubeconfigText(server: string, ca: string, admin: { cert: string; key: string }): string {
  return stringify({
    apiVersion: 'v1',
    kind: 'Config',
    'current-context': 'real',
    clusters: [{ name: 'real', cluster: { server, 'certificate-authority-data': base64(ca) } }],
    users: [
      {
        name: 'admin',
        user: { 'client-certificate-data': base64(admin.cert), 'client-key-data': base64(admin.key) },
      },
    ],
    contexts: [{ name: 'real', context: { cluster: 'real', user: 'admin' } }],
  });
}

/** Also checks the namespaces, because the server reports that it is ready before it has created them. */
async function isReady(rest: Rest): Promise<boolean> {
  const paths = ['/readyz', ...['default', 'kube-system'].map((name) => `/api/v1/namespaces/${name}`)];
  for (const path of paths) {
    const answer = await rest.request('GET', path, { timeoutMs: 5000 }).catch(() => undefined);
    if (answer?.status !== 200) return false;
  }
  return true;
}

/**
 * Starts kube-apiserver, or ours with the same flags, with a store. Resolves when it is ready and has its namespaces.
 */
export async function startKubeApiserver(options: KubeApiserverOptions): Promise<KubeApiserver> {
  const { program, folder, etcdServers, etcdCertificates, flags = [] } = options;
  const pki = await CertificateFolder.create(join(folder, 'kube'), 'kube-ca');
  await pki.issue('apiserver', {
    commonName: 'kube-apiserver',
    names: ['127.0.0.1', 'localhost', '10.0.0.1'],
    usages: ['server'],
  });
  const admin = await pki.issue('admin', {
    commonName: 'admin',
    organizations: ['system:masters'],
    usages: ['client'],
  });
  const keys = writeServiceAccountKeys(folder);
  const port = await freePort();
  const all = [
    `--etcd-servers=${etcdServers.join(',')}`,
    `--etcd-cafile=${etcdCertificates.path('ca.crt')}`,
    `--etcd-certfile=${etcdCertificates.path('client.crt')}`,
    `--etcd-keyfile=${etcdCertificates.path('client.key')}`,
    '--bind-address=127.0.0.1',
    `--secure-port=${port}`,
    // no server maintains the endpoints of the Service `kubernetes`, because they may not be loopback addresses
    '--advertise-address=192.0.2.1',
    ...(program === 'kuorum' ? [] : ['--endpoint-reconciler-type=none']),
    `--tls-cert-file=${pki.path('apiserver.crt')}`,
    `--tls-private-key-file=${pki.path('apiserver.key')}`,
    `--client-ca-file=${pki.path('ca.crt')}`,
    '--service-account-issuer=https://kubernetes.default.svc',
    `--service-account-signing-key-file=${keys.privateKey}`,
    `--service-account-key-file=${keys.publicKey}`,
    '--service-cluster-ip-range=10.0.0.0/24',
    '--authorization-mode=Node,RBAC',
    `--cert-dir=${folder}`,
    ...flags,
  ];
  const { command, args, env } =
    program === 'kuorum' ? kuorumProgram(['apiserver', ...all]) : { command: program, args: all, env: {} };
  const child = spawn(command, args, {
    stdio: ['ignore', 'pipe', 'pipe'],
    cwd: folder,
    env: { ...process.env, ...env },
  });
  let log = '';
  for (const stream of [child.stdout, child.stderr]) {
    stream.setEncoding('utf8').on('data', (text: string) => (log = (log + text).slice(-logBytesMax)));
  }
  const ended = new Promise<void>((resolve) => child.once('close', () => resolve()));
  const kubeconfig = join(folder, 'admin.kubeconfig');
  writeFileSync(kubeconfig, kubeconfigText(`https://127.0.0.1:${port}`, pki.ca, admin), { mode: 0o600 });
  const isAlive = (): boolean => child.exitCode === null && child.signalCode === null;
  const stop = async (): Promise<void> => {
    child.kill('SIGKILL');
    await ended;
  };
  const rest = Rest.of(kubeconfig);
  try {
    await eventually(
      'kube-apiserver is ready',
      async () => {
        if (!isAlive()) throw new Error('kube-apiserver ended');
        return isReady(rest);
      },
      readyMsMax,
    );
  } catch (error) {
    await stop();
    throw new Error(`${String(error)}\n${log.slice(-4000)}`, { cause: error });
  } finally {
    rest.close();
  }
  return { url: `https://127.0.0.1:${port}`, kubeconfig, caFile: pki.path('ca.crt'), log: () => log, isAlive, stop };
}
