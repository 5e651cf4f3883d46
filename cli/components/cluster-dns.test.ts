import { once } from 'node:events';
import { Resolver } from 'node:dns/promises';
import t from 'tap';
import { startTestServer } from '../../testing/api-server.ts';
import { eventually } from '../../testing/eventually.ts';
import { kuorum, startKuorum } from '../../testing/local-cluster.ts';
import { freePorts } from '../../testing/ports.ts';
import { upstreamOf } from './cluster-dns.ts';

void t.test('kuorum dns resolves a cluster’s names, and serves metrics', async (t) => {
  const server = await startTestServer();
  t.teardown(() => server.stop());
  const [port = 0, statusPort = 0] = await freePorts(2);
  const kubeconfig = await server.kubeconfig();
  const flags = [`--bind=127.0.0.1:${port}`, `--status-bind-address=127.0.0.1:${statusPort}`];
  const dns = startKuorum(['dns', `--kubeconfig=${kubeconfig}`, '--cluster-domain=Example.Org.', ...flags]);
  t.teardown(async () => {
    const ended = once(dns, 'exit');
    dns.kill();
    await ended;
  });
  const status = async (path: string): Promise<string> => {
    const answer = await fetch(`http://127.0.0.1:${statusPort}${path}`).catch(() => undefined);
    return answer?.ok === true ? answer.text() : '';
  };
  await eventually('it is ready', async () => (await status('/ready')) === 'OK');
  const resolver = new Resolver();
  resolver.setServers([`127.0.0.1:${port}`]);
  t.strictSame(await resolver.resolve4('kubernetes.default.svc.example.org'), ['10.96.0.1']);
  t.strictSame(await resolver.reverse('10.96.0.1'), ['kubernetes.default.svc.example.org']);
  t.match(await status('/metrics'), /coredns_dns_responses_total\{rcode="NOERROR"\} 2/);

  const taken = await kuorum(['dns', `--kubeconfig=${kubeconfig}`, ...flags]);
  t.match(taken, { code: 1, stderr: new RegExp(`cannot listen on 127\\.0\\.0\\.1:${port}: .*EADDRINUSE`) });
  t.match(await kuorum(['dns', '--bind=localhost']), { code: 1, stderr: /--bind must list IP addresses/ });
});

void t.test('kuorum dns does not forward to an address that it listens on', async (t) => {
  const servers = ['127.0.0.1', '127.0.0.53', '::1', '203.0.113.7'];
  const upstream = (host: string, port = 53) => upstreamOf({ list: () => servers } as never, [{ host, port }])();
  t.strictSame(upstream('127.0.0.1'), ['127.0.0.53', '::1', '203.0.113.7']);
  t.strictSame(upstream('0.0.0.0'), ['::1', '203.0.113.7']);
  t.strictSame(upstream('::'), ['127.0.0.1', '127.0.0.53', '203.0.113.7']);
  t.strictSame(upstream('0.0.0.0', 5353), servers);
});
