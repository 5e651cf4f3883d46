/**
 * Typical uses of Services: a StatefulSet whose members find each other by name, an ingress controller, updates without
 * failed requests.
 */
import t from 'tap';
import { eventually } from '../../testing/eventually.ts';
import { hasOwnNetwork, inOwnNetwork } from '../../node/kubelet/testing/own-network.ts';
import { ociMissing } from '../../node/runtime/testing/busybox.ts';
import { skipUnlessInstalled } from '../../testing/peers.ts';
import { sendRequest } from '../testing/send-request.ts';
import { startContainerCluster } from '../testing/container-cluster.ts';

t.setTimeout(700_000); // only catches a hang; busy machines are slow

const options = { skip: ociMissing() ?? skipUnlessInstalled('kubectl'), timeout: 300_000 };

/** Fetches a page on a new connection. Resolves with its first line, or with the error. */
const greeting = (port: number, host = 'localhost'): Promise<string> =>
  sendRequest(`http://127.0.0.1:${port}`, { headers: { host } }).then(
    ({ text }) => text.split('\n')[0] ?? '',
    (error: NodeJS.ErrnoException) => error.code ?? error.message,
  );

/** A minimal ingress controller. It routes requests by host name, and writes its address into each Ingress's status. */
const controller = `
const { readFileSync } = require('node:fs');
const http = require('node:http');
const account = '/var/run/secrets/kubernetes.io/serviceaccount/';
const api = async (method, path, body) => {
  const headers = { authorization: 'Bearer ' + readFileSync(account + 'token', 'utf8'), 'content-type': 'application/merge-patch+json' };
  const options = { method, host: 'kubernetes.default.svc', path, headers, ca: readFileSync(account + 'ca.crt') };
  return new Promise((resolve, reject) => {
    const request = require('node:https').request(options, async (response) => {
      let text = '';
      for await (const chunk of response) text += chunk;
      resolve(JSON.parse(text));
    });
    request.on('error', reject).end(body && JSON.stringify(body));
  });
};
let rules = [];
const follow = async () => {
  const { items } = await api('GET', '/apis/networking.k8s.io/v1/ingresses');
  const own = items.filter((each) => each.spec.ingressClassName === 'small');
  rules = own.flatMap(({ metadata, spec }) => spec.rules.map((rule) => ({ ...rule, namespace: metadata.namespace })));
  for (const { metadata, status } of own) {
    const path = '/apis/networking.k8s.io/v1/namespaces/' + metadata.namespace + '/ingresses/' + metadata.name + '/status';
    if (!status.loadBalancer.ingress) await api('PATCH', path, { status: { loadBalancer: { ingress: [{ ip: '127.0.0.1' }] } } });
  }
};
setInterval(() => follow().catch((error) => console.log(String(error))), 500);
http.createServer((request, response) => {
  const rule = rules.find(({ host }) => host === request.headers.host);
  if (!rule) return response.writeHead(404).end('no Ingress');
  const { name, port } = rule.http.paths[0].backend.service;
  const there = { host: name + '.' + rule.namespace + '.svc', port: port.number, path: request.url };
  const onward = http.request(there, (answer) => answer.pipe(response.writeHead(answer.statusCode)));
  onward.on('error', (error) => response.writeHead(502).end(String(error)));
  request.pipe(onward);
}).listen(8080);`;

const workload = (kind: string, name: string, replicas: number, more: object = {}, container: object = {}): object => ({
  apiVersion: 'apps/v1',
  kind,
  metadata: { name },
  spec: {
    replicas,
    selector: { matchLabels: { app: name } },
    template: {
      metadata: { labels: { app: name } },
      spec: { containers: [{ name: 'c', image: 'kuorum.dev/hello', ...container }] },
    },
    ...more,
  },
});
const service = (name: string, spec: object): object => ({
  apiVersion: 'v1',
  kind: 'Service',
  metadata: { name },
  spec: { selector: { app: name }, ports: [{ port: 80, targetPort: 8080 }], ...spec },
});
const ingress = {
  apiVersion: 'networking.k8s.io/v1',
  kind: 'Ingress',
  metadata: { name: 'web' },
  spec: {
    ingressClassName: 'small',
    rules: [
      {
        host: 'shop.example',
        http: {
          paths: [{ path: '/', pathType: 'Prefix', backend: { service: { name: 'web', port: { number: 80 } } } }],
        },
      },
    ],
  },
};
const objects = [
  service('db', { clusterIP: 'None' }),
  workload('StatefulSet', 'db', 2, { serviceName: 'db' }),
  service('web', { type: 'NodePort' }),
  workload('Deployment', 'web', 2, {}, { readinessProbe: { httpGet: { port: 8080 }, periodSeconds: 1 } }),
  {
    apiVersion: 'networking.k8s.io/v1',
    kind: 'IngressClass',
    metadata: { name: 'small' },
    spec: { controller: 'example.com/small' },
  },
  service('ingress', { type: 'NodePort' }),
  workload('Deployment', 'ingress', 1, {}, { command: [process.execPath, '-e', controller] }),
  ingress,
];

if (!hasOwnNetwork) void t.test('traffic of Services', options, inOwnNetwork);
else {
  void t.test('StatefulSets, ingress controllers and rolling updates work', options, async (t) => {
    const cluster = await startContainerCluster(t);
    const kubectl = (text: string): Promise<string> => cluster.kubectl(text.split(' '));
    const portOf = async (name: string): Promise<number> =>
      Number(await kubectl(`get service ${name} -o jsonpath={.spec.ports[0].nodePort}`));
    await kubectl('create clusterrolebinding ingress --clusterrole=cluster-admin --serviceaccount=default:default');
    await cluster.kubectl(['apply', '-f', '-'], {
      input: JSON.stringify({ apiVersion: 'v1', kind: 'List', items: objects }),
    });

    const ingressPort = await portOf('ingress');
    await eventually('the Ingress routes to its Service', async () =>
      (await greeting(ingressPort, 'shop.example')).startsWith('Hello from pod web-'),
    );
    t.equal(await kubectl('get ingress web -o jsonpath={.status.loadBalancer.ingress[0].ip}'), '127.0.0.1');

    await kubectl('rollout status statefulset db');
    const ask = `require('node:http').get('http://db-0.db:8080', (answer) => answer.pipe(process.stdout))`;
    t.match(await cluster.kubectl(['exec', 'db-1', '--', process.execPath, '-e', ask]), /^Hello from pod db-0/);

    await kubectl('rollout status deployment web');
    const port = await portOf('web');
    const answers = new Set<string>();
    const over = new AbortController();
    const clients = Array.from({ length: 4 }, async () => {
      while (!over.signal.aborted) answers.add(await greeting(port));
    });
    await kubectl('rollout restart deployment web');
    await kubectl('rollout status deployment web');
    await eventually(
      'the old pods are gone',
      async () => (await kubectl('get pods -l app=web -o name')).trim().split('\n').length === 2,
    );
    over.abort();
    await Promise.all(clients);
    t.ok(answers.size > 2, 'old and new pods answered');
    t.strictSame(
      [...answers].filter((answer) => !answer.startsWith('Hello from pod web-')),
      [],
      'no request failed during the rolling update',
    );
  });
}
