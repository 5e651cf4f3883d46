import { mkdtempSync, rmSync } from 'node:fs';
import { tmpdir } from 'node:os';
import { join } from 'node:path';
import { sleep, systemClock } from '../base/clock.ts';
import { silentLog } from '../base/log.ts';
import { RestClient } from '../client/rest-client.ts';
import { writeKubeconfig } from './kubeconfig.ts';
import { startApiServer, type ApiServer, type ApiServerOptions } from '../apiserver/server.ts';
import { MemoryEtcd } from '../apiserver/storage/memory-etcd.ts';
import { TestCa, type KeyPair } from './certificates.ts';

/** Long enough for a busy machine. */
const timeoutMs = 60_000;

export interface TestServer {
  readonly server: ApiServer;
  readonly ca: TestCa;
  readonly admin: RestClient;
  clientFor(subject: string | undefined): Promise<RestClient>;
  /** returns the path of an administrator's kubeconfig, which is deleted with the server */
  kubeconfig(): Promise<string>;
  stop(): Promise<void>;
}

/** Starts an API server, by default with a store in memory, and waits for its bootstrap. */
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
    log: silentLog,
    ...rest,
  });
  const url = `https://127.0.0.1:${server.port}`;
  const identity = await ca.issue('O=system:masters,CN=admin');
  const clients: RestClient[] = [];
  const connect = (pair: KeyPair | undefined): RestClient => {
    const client = new RestClient({ server: url, ca: ca.cert, ...pair });
    clients.push(client);
    return client;
  };
  const admin = connect(identity);
  const folders: string[] = [];
  const stop = async (): Promise<void> => {
    await Promise.all(clients.map((client) => client.close()));
    await server.stop(200);
    for (const folder of folders) rmSync(folder, { recursive: true, force: true });
  };
  if (waitReady) {
    const endMs = systemClock.monotonicMs() + timeoutMs;
    while ((await admin.request('GET', '/readyz')).status !== 200) {
      if (systemClock.monotonicMs() > endMs)
        throw new Error(`not ready: ${(await admin.request('GET', '/readyz?verbose')).text}`);
      await sleep(25);
    }
  }
  return {
    server,
    ca,
    admin,
    clientFor: async (subject) => connect(subject === undefined ? undefined : await ca.issue(subject)),
    async kubeconfig() {
      const folder = mkdtempSync(join(tmpdir(), 'kuorum-kubeconfig-'));
      folders.push(folder);
      return writeKubeconfig(join(folder, 'kubeconfig'), url, ca.cert, identity);
    },
    stop,
  };
}
