import { generateKeyPairSync } from 'node:crypto';
import { writeFileSync } from 'node:fs';
import { join } from 'node:path';
import { RestClient } from '../client/rest-client.ts';
import { CertificateFolder } from './certificate-folder.ts';
import { writeKubeconfig } from './kubeconfig.ts';
import { LoggedProcess } from './logged-process.ts';
import { freePort } from './ports.ts';

export interface KubeApiserver extends LoggedProcess {
  readonly url: string;
  /** the path of an administrator's kubeconfig */
  readonly kubeconfig: string;
  /** the path of the CA certificate with which pods verify the server */
  readonly caFile: string;
  /** the time from the start of the process until it was ready */
  readonly readyMs: number;
}

export interface KubeApiserverOptions {
  /** `kuorum`, or the path of a program that accepts the flags of kube-apiserver */
  readonly program: string;
  /** the folder for the server's certificates and kubeconfig */
  readonly folder: string;
  readonly etcdServers: readonly string[];
  /** the folder with `client.crt`, the API server's client certificate for a store with TLS */
  readonly etcdCertificates?: CertificateFolder;
  readonly flags?: readonly string[];
}

/**
 * Checks /readyz and the initial namespaces, because the server reports that it is ready before it has created them.
 */
async function isReady(rest: RestClient): Promise<boolean> {
  for (const path of ['/readyz', '/api/v1/namespaces/default', '/api/v1/namespaces/kube-system']) {
    const answer = await rest.request('GET', path, { timeoutMs: 5000 }).catch(() => undefined);
    if (answer?.status !== 200) return false;
  }
  return true;
}

/** Starts kube-apiserver or `kuorum apiserver`. Resolves when it is ready and has its namespaces. */
export async function startKubeApiserver(options: KubeApiserverOptions): Promise<KubeApiserver> {
  const { program, folder, etcdServers, etcdCertificates: etcd, flags = [] } = options;
  const pki = await CertificateFolder.create(join(folder, 'kube'), 'kube-ca');
  const names = ['127.0.0.1', 'localhost', '10.0.0.1'];
  await pki.issue('apiserver', { commonName: 'kube-apiserver', names, usages: ['server'] });
  const subject = { commonName: 'admin', organizations: ['system:masters'], usages: ['client'] } as const;
  const admin = await pki.issue('admin', subject);
  const { privateKey, publicKey } = generateKeyPairSync('rsa', { modulusLength: 2048 });
  writeFileSync(pki.path('sa.key'), privateKey.export({ type: 'pkcs8', format: 'pem' }), { mode: 0o600 });
  writeFileSync(pki.path('sa.pub'), publicKey.export({ type: 'spki', format: 'pem' }));
  const port = await freePort();
  const etcdFiles = Object.entries({ cafile: 'ca.crt', certfile: 'client.crt', keyfile: 'client.key' });
  const args = [
    ...(program === 'kuorum' ? ['apiserver'] : []),
    `--etcd-servers=${etcdServers.join(',')}`,
    ...(etcd === undefined ? [] : etcdFiles.map(([flag, file]) => `--etcd-${flag}=${etcd.path(file)}`)),
    '--bind-address=127.0.0.1',
    `--secure-port=${port}`,
    '--advertise-address=192.0.2.1', // the endpoints of the Service `kubernetes` may not be loopback addresses
    `--cert-dir=${pki.folder}`,
    `--client-ca-file=${pki.path('ca.crt')}`,
    '--service-account-issuer=https://kubernetes.default.svc',
    `--service-account-signing-key-file=${pki.path('sa.key')}`,
    `--service-account-key-file=${pki.path('sa.pub')}`,
    '--service-cluster-ip-range=10.0.0.0/24',
    '--authorization-mode=Node,RBAC',
    ...flags,
  ];
  const url = `https://127.0.0.1:${port}`;
  const kubeconfig = writeKubeconfig(join(folder, 'admin.kubeconfig'), url, pki.ca, admin);
  const rest = RestClient.of(kubeconfig);
  const startedMs = performance.now();
  const server = new LoggedProcess(program, args, { cwd: folder });
  await server.untilReady('the API server', () => isReady(rest)).finally(() => void rest.close());
  return Object.assign(server, { url, kubeconfig, caFile: pki.path('ca.crt'), readyMs: performance.now() - startedMs });
}
