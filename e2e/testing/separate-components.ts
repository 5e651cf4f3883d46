import { mkdirSync, mkdtempSync, rmSync, writeFileSync } from 'node:fs';
import { tmpdir } from 'node:os';
import { join } from 'node:path';
import type { Test } from 'tap';
import { type EtcdMemberProcess, startEtcd } from '../../testing/etcd-process.ts';
import { layoutOf, type Layout } from '../../cluster/state/layout/layout.ts';
import { parseClusterConfig } from '../../cluster/state/config/cluster-config.ts';
import { ensurePki } from '../../cluster/state/pki/cluster-pki.ts';
import { kubeconfigFor } from '../../cluster/state/kubeconfig/kubeconfig-file.ts';
import type { StatusResponse } from '../../wire/proto/etcd-types.ts';
import { TestClient } from '../../store/etcd/testing/test-client.ts';
import { eventually } from '../../testing/eventually.ts';
import { freePortBlock, kubectlBinaries } from '../../testing/local-cluster.ts';
import { mainFlow } from './cases/main-flow.ts';
import { ShellSession, untilPrints } from './shell-session.ts';
import { LoggedProcess } from '../../testing/logged-process.ts';

const [kubectl] = kubectlBinaries();

/** Runs each component in its own process, with the certificates and kubeconfigs that an administrator would create. */
class SeparateComponents {
  readonly layout: Layout;
  readonly #running = new Map<string, LoggedProcess>();

  constructor(layout: Layout) {
    this.layout = layout;
  }

  static async prepare(): Promise<SeparateComponents> {
    const dataDir = mkdtempSync(join(tmpdir(), 'kuorum-separate-'));
    const config = parseClusterConfig('replicas: 1\nnodes: {count: 1}\n', 'cluster.yaml');
    const layout = layoutOf({ ...config, dataDir, port: await freePortBlock(0) });
    await ensurePki(layout);
    mkdirSync(layout.runDir);
    for (const user of ['admin', 'controller-manager', 'scheduler', 'node-1']) {
      writeFileSync(join(layout.runDir, `${user}.kubeconfig`), kubeconfigFor(layout, user), { mode: 0o600 });
    }
    return new SeparateComponents(layout);
  }

  kubeconfig(user: string): string {
    return join(this.layout.runDir, `${user}.kubeconfig`);
  }

  #start(name: string, args: readonly string[]): void {
    this.#running.set(name, new LoggedProcess('kuorum', [name, ...args]));
  }

  startAll(etcdServers: readonly string[]): void {
    const pki = (file: string): string => join(this.layout.pkiDir, file);
    this.#start('apiserver', [
      `--etcd-servers=${etcdServers.join(',')}`,
      `--secure-port=${this.layout.config.port}`,
      `--tls-cert-file=${pki('apiserver.crt')}`,
      `--tls-private-key-file=${pki('apiserver.key')}`,
      `--client-ca-file=${pki('ca.crt')}`,
      `--service-account-signing-key-file=${pki('sa.key')}`,
      `--service-account-key-file=${pki('sa.pub')}`,
    ]);
    const managerConfig = `--kubeconfig=${this.kubeconfig('controller-manager')}`;
    this.#start('controller-manager', [managerConfig, `--root-ca-file=${pki('ca.crt')}`]);
    this.#start('scheduler', [`--kubeconfig=${this.kubeconfig('scheduler')}`]);
    this.#start('kubelet', [
      `--kubeconfig=${this.kubeconfig('node-1')}`,
      '--hostname-override=node-1',
      `--root-dir=${join(this.layout.dataDir, 'node-1')}`,
      '--pod-cidr=10.244.1.0/24',
      '--port=0',
    ]);
  }

  logs(): string {
    return [...this.#running].map(([name, { log }]) => `--- ${name}\n${log().slice(-2000)}`).join('\n');
  }

  /** Stops the components in the reverse order of their start, and returns their exit codes. */
  async stop(): Promise<Record<string, unknown>> {
    const codes: Record<string, unknown> = {};
    for (const [name, component] of [...this.#running].reverse()) codes[name] = await component.exit('SIGTERM');
    this.#running.clear();
    return codes;
  }
}

async function isLeading({ url }: EtcdMemberProcess): Promise<boolean> {
  const client = new TestClient(url);
  const { header, leader } = await client.call<StatusResponse>('Maintenance/Status', {});
  client.close();
  return leader === header?.memberId;
}

/** Returns the members with the leader first, because an API server connects to the first member in its list. */
async function leaderFirst(members: readonly EtcdMemberProcess[]): Promise<EtcdMemberProcess[]> {
  let leading = -1;
  await eventually('a leader is elected', async () => {
    leading = (await Promise.all(members.map(isLeading))).indexOf(true);
    return leading >= 0;
  });
  return members.map((_, i) => members[(i + leading) % members.length]!);
}

/** Runs each component in its own process with a store of three members, and kills the store's leader. */
export async function playSeparateComponents(t: Test, program: string): Promise<void> {
  const store = await startEtcd({ program, count: 3 });
  t.teardown(store.stop);
  const members = await leaderFirst(store.members);
  const components = await SeparateComponents.prepare();
  t.teardown(async () => {
    await components.stop();
    if (!t.passing()) t.comment(components.logs());
    rmSync(components.layout.dataDir, { recursive: true, force: true });
  });
  components.startAll(members.map(({ url }) => url));
  const options = {
    kubeconfig: components.kubeconfig('admin'),
    home: components.layout.dataDir,
    kubectl: kubectl ?? '',
  };
  const session = new ShellSession(options);
  const startedMs = Date.now();
  await untilPrints(session, 'kubectl get nodes', /node-1 +Ready /);
  t.comment(`the node is Ready after ${Date.now() - startedMs} ms`);

  let killedMs = 0;
  const duringUpdate = async (): Promise<void> => {
    members[0]?.kill('SIGKILL');
    killedMs = Date.now();
    const write = 'kubectl create configmap after-kill --dry-run=client -o yaml | kubectl apply -f -';
    await untilPrints(session, write, /configmap\/after-kill/);
    t.comment(`a write succeeds ${Date.now() - killedMs} ms after the store's leader was killed`);
  };
  await t.test('a Deployment from creation to deletion', (t) => mainFlow(t, options, { duringUpdate }));
  t.ok(killedMs > 0);
  await session.play(t, [
    ['kubectl create token default', /^ey/],
    ['kubectl get --raw /readyz', /^ok$/],
    ['kubectl get leases -n kube-system', /kube-controller-manager[^]*kube-scheduler/],
  ]);
  const codes = await components.stop();
  t.strictSame(
    codes,
    { apiserver: 0, 'controller-manager': 0, scheduler: 0, kubelet: 0 },
    'each component exits with 0 when stopped',
  );
}
