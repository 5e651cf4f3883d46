import { mkdtempSync, rmSync } from 'node:fs';
import { tmpdir } from 'node:os';
import { join } from 'node:path';
import { createLog, silentLog } from '../base/log.ts';
import { pollUntil } from '../base/time/poll-until.ts';
import { createKubeClient } from '../client/kube-client.ts';
import { RestClient } from '../client/rest-client.ts';
import type { KubeClient } from '../client/types.ts';
import { writeKubeconfig } from './kubeconfig.ts';
import { startApiServer, type ApiServer, type ApiServerOptions } from '../apiserver/server.ts';
import { MemoryEtcd } from '../apiserver/testing/memory-etcd.ts';
import { TestCa, type KeyPair } from './certificates.ts';

/** How long to wait for the server to become ready. It allows for a busy machine. */
const timeoutMs = 60_000;
const adminSubject = 'O=system:masters,CN=admin';

export const testLog = process.env['KUORUM_TEST_LOG'] ? createLog('test', 'debug') : silentLog;

/** In these methods, `subject` is the subject of the client certificate, such as `O=system:nodes,CN=system:node:n1`. */
export interface TestServer {
  readonly server: ApiServer;
  readonly url: string;
  readonly ca: TestCa;
  readonly admin: RestClient;
  /** returns a client for raw requests. If `subject` is undefined, the client is anonymous */
  clientFor(subject: string | undefined): Promise<RestClient>;
  /** returns the typed client that components use; by default it connects as an administrator */
  readonly kubeClient: (subject?: string) => Promise<KubeClient>;
  /** returns the path of a kubeconfig, by default an administrator's */
  readonly kubeconfig: (subject?: string) => Promise<string>;
  /** stops the server, closes the clients and deletes the kubeconfigs */
  readonly stop: () => Promise<void>;
}

/** Starts an API server in this process, by default with a store in memory, and waits for its bootstrap. */
export async function startTestServer(
  options: Partial<ApiServerOptions> & { ca?: TestCa; waitReady?: boolean } = {},
): Promise<TestServer> {
  const { ca = await TestCa.make(), waitReady = true, ...rest } = options;
  const own = rest.etcdServers === undefined && rest.etcdClient === undefined;
  const server = await startApiServer({
    etcdServers: [],
    ...(own && { etcdClient: new MemoryEtcd().client() }),
    securePort: 0,
    tls: await ca.issue('CN=kube-apiserver'),
    clientCa: ca.cert,
    log: testLog,
    ...rest,
  });
  const url = `https://127.0.0.1:${server.port}`;
  const clients: (RestClient | KubeClient)[] = [];
  const connect = (pair: KeyPair | undefined): RestClient => {
    const client = new RestClient({ server: url, ca: ca.cert, ...pair });
    clients.push(client);
    return client;
  };
  const admin = connect(await ca.issue(adminSubject));
  const folders: string[] = [];
  const stop = async (): Promise<void> => {
    await Promise.all(clients.map((client) => client.close()));
    await server.stop(200);
    for (const folder of folders) rmSync(folder, { recursive: true, force: true });
  };
  const isReady = async (): Promise<boolean> => (await admin.request('GET', '/readyz')).status === 200;
  if (waitReady && !(await pollUntil(isReady, timeoutMs, 25)))
    throw new Error(`not ready: ${(await admin.request('GET', '/readyz?verbose')).text}`);
  return {
    server,
    url,
    ca,
    admin,
    clientFor: async (subject) => connect(subject === undefined ? undefined : await ca.issue(subject)),
    async kubeClient(subject = adminSubject) {
      const client = createKubeClient({ servers: [url], ca: ca.cert, ...(await ca.issue(subject)) });
      clients.push(client);
      return client;
    },
    async kubeconfig(subject = adminSubject) {
      const folder = mkdtempSync(join(tmpdir(), 'kuorum-kubeconfig-'));
      folders.push(folder);
      return writeKubeconfig(join(folder, 'kubeconfig'), url, ca.cert, await ca.issue(subject));
    },
    stop,
  };
}
