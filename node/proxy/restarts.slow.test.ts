import { execFileSync, type ChildProcess } from 'node:child_process';
import { once } from 'node:events';
import t from 'tap';
import { startTestServer } from '../../testing/api-server.ts';
import { sleep } from '../../base/clock.ts';
import { seededRandom } from '../../base/random.ts';
import { eventually } from '../../testing/eventually.ts';
import { startKuorum } from '../../testing/local-cluster.ts';
import { skipUnlessInstalled } from '../../testing/peers.ts';
import { hasOwnNetwork, inOwnNetwork } from '../kubelet/testing/own-network.ts';
import { listedRules } from './nftables/listed-rules.ts';

const servicesCount = 50;
const changesCount = 500;
const changesEach = 90;
const pauseMs = 60;
const last = '10.244.1.200';
const options = { skip: process.getuid?.() === 0 ? skipUnlessInstalled('nft') : 'needs root', timeout: 600_000 };

const rulesNow = (): Record<string, readonly string[]> =>
  listedRules(execFileSync('nft', ['-j', 'list', 'ruleset'], { encoding: 'utf8', maxBuffer: 2 ** 28 }));

if (!hasOwnNetwork) void t.test('a killed proxy restores its rules', options, (t) => inOwnNetwork(t, 600_000));
else {
  void t.test(
    'a proxy that is killed while endpoints change ends up with the same rules after its restart as a fresh proxy',
    options,
    async (t) => {
      const server = await startTestServer();
      t.teardown(() => server.stop());
      const kubeconfig = await server.kubeconfig();
      const { admin } = server;
      const send = async (
        method: string,
        path: string,
        body: object,
        contentType = 'application/json',
      ): Promise<void> => {
        const answer = await admin.request(method, path, { body, contentType });
        if (answer.status > 299) throw new Error(answer.text);
      };
      const slices = '/apis/discovery.k8s.io/v1/namespaces/default/endpointslices';
      for (let i = 0; i < servicesCount; i++) {
        const name = `s${i}`;
        const sessionAffinity = i % 5 === 0 ? 'ClientIP' : 'None';
        const spec = {
          type: i % 2 ? 'NodePort' : 'ClusterIP',
          sessionAffinity,
          ports: [{ port: 80, protocol: i % 3 ? 'TCP' : 'UDP' }],
        };
        await send('POST', '/api/v1/namespaces/default/services', { metadata: { name }, spec });
        await send('POST', slices, {
          metadata: { name, labels: { 'kubernetes.io/service-name': name } },
          addressType: 'IPv4',
          ports: [{ name: '', port: 8080, protocol: i % 3 ? 'TCP' : 'UDP' }],
          endpoints: [],
        });
      }
      const start = (): ChildProcess =>
        startKuorum(['proxy', `--kubeconfig=${kubeconfig}`, '--hostname-override=n', '--healthz-bind-address=']);
      const kill = async (proxy: ChildProcess): Promise<void> => {
        const ended = once(proxy, 'exit');
        proxy.kill('SIGKILL');
        await ended;
      };
      const lead = (service: string, hosts: readonly number[]): Promise<void> =>
        send(
          'PATCH',
          `${slices}/${service}`,
          { endpoints: hosts.map((host) => ({ addresses: [`10.244.1.${host}`] })) },
          'application/merge-patch+json',
        );
      /** Waits until the new proxy has written its own table and deleted the table of the previous proxy. */
      const untilSettled = (): Promise<void> =>
        eventually('each IP family has exactly one table', () => {
          const tables = execFileSync('nft', ['list', 'tables'], { encoding: 'utf8' }).trim().split('\n');
          return tables.length === 2 && JSON.stringify(rulesNow()).includes(last);
        });

      const random = seededRandom(7);
      let proxy = start();
      t.teardown(() => kill(proxy));
      for (let change = 1; change <= changesCount; change++) {
        const hosts = Array.from({ length: random.below(4) }, (_, i) => 10 * i + random.below(10) + 1);
        await lead(`s${random.below(servicesCount)}`, hosts);
        await sleep(pauseMs); // 1,000 changes a minute
        if (change % changesEach !== 0) continue;
        await kill(proxy);
        proxy = start();
      }
      await lead('s1', [200]);
      await untilSettled();
      const after = rulesNow();
      await kill(proxy);
      execFileSync('nft', ['flush', 'ruleset']);
      proxy = start();
      // the proxy writes hook chains such as `dnat-in` last, for each IP family
      await eventually('the new proxy has written its rules', () => {
        const rules = rulesNow();
        return ['ip', 'ip6'].every((family) => `${family} kuorum-proxy chain dnat-in` in rules);
      });
      t.strictSame(after, rulesNow());
    },
  );
}
