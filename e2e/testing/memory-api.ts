import { generateKeyPairSync } from 'node:crypto';
import type { Test } from 'tap';
import { startApiServer } from '../../apiserver/server.ts';
import type { ApiServerOptions } from '../../apiserver/server-options.ts';
import { MemoryEtcd } from '../../apiserver/storage/memory-etcd.ts';
import { createLog, silentLog } from '../../base/log.ts';
import { createCa, issueCertificate } from '../../cluster/state/pki/certificate.ts';
import type { KeyPair } from '../../cluster/state/pki/certificate.ts';
import { createKubeClient } from '../../client/kube-client.ts';
import { eventually } from '../../testing/eventually.ts';
import type { KubeClient } from '../../client/types.ts';

export const testLog = process.env['KUORUM_TEST_LOG'] ? createLog('test', 'debug') : silentLog;

export interface MemoryApi {
  readonly port: number;
  readonly url: string;
  readonly ca: KeyPair;
  /** the PEM of the key that signs service accounts' tokens */
  readonly tokenKey: string;
  readonly admin: KubeClient;
  readonly identityOf: (commonName: string, ...organizations: string[]) => Promise<KeyPair>;
  readonly clientOf: (commonName: string, ...organizations: string[]) => Promise<KubeClient>;
}

/** Starts an API server with its store in memory. It is stopped after everything that the test starts later. */
export async function startMemoryApi(test: Test, options: Partial<ApiServerOptions> = {}): Promise<MemoryApi> {
  const ca = await createCa('test', 1);
  const { privateKey } = generateKeyPairSync('ec', { namedCurve: 'P-256' });
  const tokenKey = privateKey.export({ type: 'pkcs8', format: 'pem' }).toString();
  const identityOf = (commonName: string, ...organizations: string[]): Promise<KeyPair> =>
    issueCertificate(ca, { commonName, organizations, usages: ['client'] }, 1);
  const server = await startApiServer({
    serviceAccounts: { signingKey: tokenKey },
    etcdServers: [],
    etcdClient: new MemoryEtcd().client(),
    securePort: 0,
    tls: await issueCertificate(ca, { commonName: 'kube-apiserver', names: ['127.0.0.1'], usages: ['server'] }, 1),
    clientCa: ca.cert,
    kubeletClient: {
      ...(await identityOf('kube-apiserver-kubelet-client', 'system:masters')),
      ca: ca.cert,
      preferredAddressTypes: ['InternalIP'],
    },
    log: testLog,
    ...options,
  });
  test.teardown(() => server.stop(0));
  const url = `https://127.0.0.1:${server.port}`;
  const clientOf = async (...subject: [string, ...string[]]): Promise<KubeClient> => {
    const client = createKubeClient({ servers: [url], ca: ca.cert, ...(await identityOf(...subject)) });
    test.teardown(() => client.close());
    return client;
  };
  const admin = await clientOf('admin', 'system:masters');
  const isReady = (): Promise<boolean> =>
    admin.request('GET', '/readyz').then(
      () => true,
      () => false,
    );
  await eventually('the API server is ready', isReady);
  return { port: server.port, url, ca, tokenKey, admin, identityOf, clientOf };
}
