/** Requests to a load balancer, a NodePort or a Service's URL must not fail while pods are replaced under load. */
import t from 'tap';
import { eventually } from '../../testing/eventually.ts';
import { hasOwnNetwork, inOwnNetwork } from '../../node/kubelet/testing/own-network.ts';
import { ociMissing } from '../../node/runtime/testing/busybox.ts';
import { skipUnlessInstalled } from '../../testing/peers.ts';
import { startContainerCluster } from '../testing/container-cluster.ts';
import { sendRequest } from '../testing/send-request.ts';

t.setTimeout(1_500_000); // only catches a hang; busy machines are slow

const restartsCount = Number(process.env['KUORUM_RESTARTS'] ?? 5);
const options = { skip: ociMissing() ?? skipUnlessInstalled('kubectl'), timeout: 1_400_000 };
/** a request counts as hung after this time */
const answerMsMax = 30_000;

interface Route {
  readonly name: string;
  readonly host: string;
  readonly port: number;
  /** the request's Host header */
  readonly authority?: string;
}

/** Sends a request on a new connection. Resolves with the failure, if any. */
const ask = ({ host, port, authority = host }: Route): Promise<string | undefined> =>
  sendRequest(`http://${host}:${port}`, { headers: { host: authority }, timeout: answerMsMax }).then(
    ({ code, text }) => (text.startsWith('Hello from pod web-') ? undefined : `${code} ${text.slice(0, 200)}`),
    (error: NodeJS.ErrnoException) => error.code ?? error.message,
  );

const objects = [
  {
    apiVersion: 'apps/v1',
    kind: 'Deployment',
    metadata: { name: 'web' },
    spec: {
      replicas: 2,
      selector: { matchLabels: { app: 'web' } },
      template: {
        metadata: { labels: { app: 'web' } },
        spec: {
          containers: [
            {
              name: 'c',
              image: 'kuorum.dev/hello',
              readinessProbe: { httpGet: { port: 8080 }, periodSeconds: 1, timeoutSeconds: 10 },
            },
          ],
        },
      },
    },
  },
  {
    apiVersion: 'v1',
    kind: 'Service',
    metadata: { name: 'web' },
    spec: { type: 'LoadBalancer', selector: { app: 'web' }, ports: [{ port: 8090, targetPort: 8080 }] },
  },
  {
    apiVersion: 'v1',
    kind: 'Service',
    metadata: { name: 'inner' },
    spec: { selector: { app: 'web' }, ports: [{ port: 80, targetPort: 8080 }] },
  },
];

if (!hasOwnNetwork) void t.test('rolling restarts under load', options, (t) => inOwnNetwork(t, 1_400_000));
else {
  void t.test(`${restartsCount} rolling restarts cause no failed request`, options, async (t) => {
    const cluster = await startContainerCluster(t);
    const kubectl = (text: string): Promise<string> => cluster.kubectl(text.split(' '));
    const list = { apiVersion: 'v1', kind: 'List', items: objects };
    await cluster.kubectl(['apply', '-f', '-'], { input: JSON.stringify(list) });
    await kubectl('rollout status deployment web');

    let balancer = '';
    await eventually('the load balancer has an address', async () => {
      balancer = await kubectl('get service web -o jsonpath={.status.loadBalancer.ingress[0].ip}');
      return balancer !== '';
    });
    const nodePort = Number(await kubectl('get service web -o jsonpath={.spec.ports[0].nodePort}'));
    const external = '{.status.addresses[?(@.type=="ExternalIP")].address}';
    const ofNode = await kubectl(`get node node-2 -o jsonpath=${external}`);
    const named = new URL((await cluster.run('url', 'service/inner')).trim());
    const ways: Route[] = [
      { name: 'load balancer', host: balancer, port: 8090 },
      { name: 'NodePort', host: '127.0.0.1', port: nodePort },
      { name: 'NodePort of a node', host: ofNode, port: nodePort },
      { name: 'Service URL', host: '127.0.0.1', port: Number(named.port), authority: named.host },
    ];
    for (const way of ways) await eventually(`${way.name} answers`, async () => (await ask(way)) === undefined);

    const failures: string[] = [];
    const answers = new Map(ways.map(({ name }) => [name, 0]));
    const over = new AbortController();
    let restart = 0;
    const clients = ways.map(async (way) => {
      while (!over.signal.aborted) {
        const failure = await ask(way);
        if (failure === undefined) answers.set(way.name, (answers.get(way.name) ?? 0) + 1);
        else failures.push(`restart ${restart}, ${way.name}: ${failure}`);
      }
    });
    for (restart = 1; restart <= restartsCount; restart++) {
      await kubectl('rollout restart deployment web');
      await kubectl('rollout status deployment web');
    }
    await eventually(
      'the old pods are gone',
      async () => (await kubectl('get pods -l app=web -o name')).trim().split('\n').length === 2,
    );
    over.abort();
    await Promise.all(clients);
    t.comment(`measured: answers ${JSON.stringify(Object.fromEntries(answers))}`);
    t.strictSame(failures, []);
  });
}
