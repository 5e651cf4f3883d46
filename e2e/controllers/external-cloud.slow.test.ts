/** Tests `cloud: external` by following docs/guides/cloud-providers.md, the guide to writing a cloud provider. */
import { readFileSync, writeFileSync } from 'node:fs';
import { join } from 'node:path';
import t from 'tap';
import type { Node, Service } from '../../api/types/core-v1.ts';
import { eventually } from '../../testing/eventually.ts';
import { startCluster } from '../../testing/local-cluster.ts';
import { skipUnlessInstalled } from '../../testing/peers.ts';
import { LoggedProcess } from '../../testing/logged-process.ts';

t.setTimeout(700_000); // only catches a hang; busy machines are slow

void t.test(
  'an external cloud controller manager serves the cluster',
  { skip: skipUnlessInstalled('kubectl'), timeout: 600_000 },
  async (t) => {
    const settings = { cloud: 'external', timeouts: { nodeGracePeriod: '20s' } };
    const cluster = await startCluster({ replicas: 1, nodes: 2, settings });
    t.teardown(() => cluster.destroy());
    const kubectl = (text: string): Promise<string> => cluster.kubectl(text.split(' '));
    const get = async <T>(text: string): Promise<T> => JSON.parse(await kubectl(`get ${text} -o json`)) as T;
    const taintsOf = async (name: string): Promise<(string | undefined)[]> =>
      ((await get<Node>(`node ${name}`)).spec?.taints ?? []).map(({ key }) => key);
    const provider = join(cluster.dataDir, 'my-provider.ts');
    const shown = /```ts\n(import .*?)```/s.exec(readFileSync('docs/guides/cloud-providers.md', 'utf8'))?.[1] ?? '';
    writeFileSync(provider, shown);
    const startManager = (): (() => Promise<unknown>) => {
      const flags = [`--kubeconfig=${cluster.kubeconfig}`, `--cloud-provider=${provider}`];
      const manager = new LoggedProcess('kuorum', ['cloud-controller-manager', ...flags]);
      const stop = () => manager.exit('SIGTERM');
      t.teardown(stop);
      return stop;
    };

    await kubectl('create deployment web --image=kuorum.dev/hello --replicas=2');
    await kubectl('expose deployment web --type=LoadBalancer --port=80');
    // do not compare the whole list of taints, because a new node may also have the not-ready taint
    t.ok((await taintsOf('node-1')).includes('node.cloudprovider.kubernetes.io/uninitialized'));
    await eventually('pods wait for the provider', async () =>
      (await kubectl('get events')).includes('untolerated taint'),
    );

    const stopFirst = startManager();
    await kubectl('rollout status deployment web');
    const node = await get<Node>('node node-1');
    t.equal(node.spec?.providerID, 'racks://rack-a/node-1');
    t.equal(node.metadata?.labels?.['topology.kubernetes.io/zone'], 'rack-a');
    await eventually('the load balancer has an address', async () => {
      const { status } = await get<Service>('service web');
      return status?.loadBalancer?.ingress?.[0]?.ip === '192.0.2.1';
    });

    await stopFirst();
    writeFileSync(provider, shown.replaceAll('node-2', 'node-9'));
    startManager();
    await cluster.run('kill', 'node-2');
    await eventually(
      'the Node is deleted with its machine',
      async () => (await kubectl('get nodes -o name')) === 'node/node-1\n',
    );
    await kubectl('delete service web --timeout=60s');
  },
);
