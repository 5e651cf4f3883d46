/**
 * Runs the published manifests of public projects on `kuorum up` with real containers.
 * KUORUM_PROJECTS names a folder with these files:
 *
 *     guestbook.yaml   guestbook/all-in-one/guestbook-all-in-one.yaml of github.com/kubernetes/examples
 *     boutique.yaml    release/kubernetes-manifests.yaml of github.com/GoogleCloudPlatform/microservices-demo
 *     traefik/         the chart in github.com/traefik/traefik-helm-chart
 *     ingress-nginx/   deploy/static/provider/cloud/deploy.yaml of github.com/kubernetes/ingress-nginx 1.15.1, and the
 *                      files of its two images, with their owners and capabilities, in controller/ and certgen/
 */
import { existsSync, mkdtempSync, readFileSync, rmSync } from 'node:fs';
import { get } from 'node:http';
import { get as getSecurely } from 'node:https';
import { tmpdir } from 'node:os';
import { join } from 'node:path';
import { fileURLToPath } from 'node:url';
import t from 'tap';
import { selfSigned } from '../../cli/etcd/self-signed.ts';
import { eventually } from '../../testing/eventually.ts';
import { buildProjectImages, projectsFolder } from './images.ts';
import { execute, kuorum, startCluster } from '../../testing/local-cluster.ts';
import { findPeer, skipUnlessInstalled } from '../../testing/peers.ts';

t.setTimeout(900_000);

const needed = ['kubectl', 'go', 'redis-server', 'etcd-3.7', 'etcdctl-3.7', 'traefik', 'helm-4'];
const skip = projectsFolder === undefined ? 'KUORUM_PROJECTS is not set' : skipUnlessInstalled(...needed);
const own = fileURLToPath(new URL('./', import.meta.url));
const traefikImage = 'docker.io/traefik:v3.6.12';

interface Answer {
  readonly status: number;
  readonly text: string;
}

/** Sends a GET request. Subdomains of .localhost go to 127.0.0.1 without DNS. `ca` is the CA to trust for HTTPS. */
const fetchText = (url: string, host = new URL(url).host, ca?: string): Promise<Answer> =>
  new Promise((resolve, reject) => {
    const { protocol, hostname, port, pathname, search } = new URL(url);
    const address = hostname.endsWith('.localhost') ? '127.0.0.1' : hostname;
    const place = { host: address, ...(port && { port }), path: pathname + search, servername: host, ca };
    const start = protocol === 'https:' ? getSecurely : get;
    const request = start({ ...place, timeout: 15_000, headers: { host } }, (response) => {
      let text = '';
      response.on('data', (chunk) => (text += String(chunk)));
      response.on('end', () => resolve({ status: response.statusCode ?? 0, text: text.trim() }));
    });
    request.on('timeout', () => request.destroy(new Error(`${url} does not answer`)));
    request.on('error', reject);
  });

const answers = (url: string, host?: string): Promise<boolean> =>
  fetchText(url, host).then(
    ({ status }) => status === 200,
    () => false,
  );

void t.test('public projects run with their published manifests', { skip }, async (t) => {
  const folder = mkdtempSync(join(tmpdir(), 'kuorum-projects-'));
  process.env['KUORUM_IMAGES'] = join(folder, 'store');
  t.teardown(async () => {
    await kuorum(['image', 'prune', '--all']);
    rmSync(folder, { recursive: true, force: true });
  });
  const projects = projectsFolder ?? '';
  // remove image digests from the manifests, because a locally built image cannot match the original's digest
  const read = (...path: string[]): string => readFileSync(join(...path), 'utf8').replaceAll(/@sha256:\w+/g, '');
  const guestbook = read(projects, 'guestbook.yaml');
  const boutique = read(projects, 'boutique.yaml');
  const needsNginx = { skip: !existsSync(join(projects, 'ingress-nginx')) && 'KUORUM_PROJECTS has no ingress-nginx' };
  const ingressNginx = needsNginx.skip ? '' : read(projects, 'ingress-nginx', 'deploy.yaml');
  const etcd = read(own, 'etcd.yaml');
  const manifests = [guestbook, boutique, ingressNginx, etcd, `image: ${traefikImage}`];
  const layout = await buildProjectImages(folder, manifests);
  const loaded = await kuorum(['image', 'load', layout]);
  t.equal(loaded.code, 0, loaded.stderr);
  const cluster = await startCluster({ replicas: 1, lease: '60s', runtime: 'oci' });
  t.teardown(() => cluster.destroy());

  const apply = (input: string): Promise<string> => cluster.kubectl(['apply', '-f', '-'], { input });
  const untilReady = async (...workloads: string[]): Promise<void> => {
    for (const each of workloads) await cluster.kubectl(['rollout', 'status', each, '--timeout=240s']);
  };
  const urlsOf = async (...service: string[]): Promise<string[]> => (await cluster.run('url', ...service)).split('\n');
  const urlOf = async (service: string): Promise<string> => (await urlsOf(service))[0] ?? '';

  const ofNginx = ['-n', 'ingress-nginx'];
  const nginxUrls = () => urlsOf('ingress-nginx-controller', ...ofNginx);
  await t.test('ingress-nginx serves TLS, rewrites paths and refuses a duplicate Ingress', needsNginx, async (t) => {
    await apply(ingressNginx);
    const { cert, key } = await selfSigned(folder, ['secure.example'], 1);
    await cluster.kubectl(['create', 'secret', 'tls', 'secure', `--cert=${cert}`, `--key=${key}`]);
    await cluster.kubectl([...ofNginx, 'rollout', 'status', 'deployment/ingress-nginx-controller', '--timeout=240s']);
    const hello = read(own, 'hello.yaml');
    await eventually('the webhook has its certificate', async () => {
      return (await cluster.tryKubectl(['apply', '-f', '-'], { input: hello })).code === 0;
    });
    const [url = '', secureUrl = ''] = await nginxUrls();
    await eventually('the last Ingress in hello.yaml works', () => answers(url, 'hello.example'));
    t.equal((await fetchText(`${url}/app/a`, 'secure.example')).status, 308, 'redirects to HTTPS');
    const { text } = await fetchText(`${secureUrl}/app/rewritten?b=c`, 'secure.example', readFileSync(cert, 'utf8'));
    t.match(text, /^Hello from pod hello-/);
    t.match(await cluster.kubectl(['logs', 'deployment/hello']), /^GET \/rewritten\?b=c from/m);
    const again = ['create', 'ingress', 'again', '--class=nginx', '--rule=hello.example/*=hello:80'];
    t.match(
      (await cluster.tryKubectl(again)).stderr,
      /denied the request: .* already defined in ingress default.hello/,
    );
  });

  await t.test('the guestbook stores messages, and reads them from its Redis replicas', async (t) => {
    await apply(guestbook);
    await untilReady('deployment/redis-master', 'deployment/redis-replica', 'deployment/frontend');
    const url = `${await urlOf('frontend')}/guestbook.php`;
    const ask = (query: string) => fetchText(`${url}?${query}`);
    await eventually('a message is stored', async () => (await ask('cmd=set&key=messages&value=hello')).text === '+OK');
    await eventually('a replica has the message', async () => (await ask('cmd=get&key=messages')).text === 'hello');
    t.pass();
    await cluster.kubectl(['delete', '-f', '-'], { input: guestbook });
  });

  const services = 'adservice cartservice checkoutservice currencyservice productcatalogservice recommendationservice';
  await t.test('the services of Online Boutique reach each other', async (t) => {
    await apply(boutique);
    await cluster.kubectl(['wait', '--for=condition=Available', 'deployment', '--all', '--timeout=240s']);
    const { status, text } = await fetchText(await urlOf('frontend-external'));
    t.equal(status, 200, text);
    t.equal(text, `${services} shippingservice`);
  });

  await t.test('Traefik, installed by Helm, serves an Ingress', async (t) => {
    const settings = ['--set', `image.tag=${traefikImage.split(':')[1]}`, '--wait', '--timeout', '4m'];
    const env = { KUBECONFIG: cluster.kubeconfig, HOME: folder };
    const args = ['install', 'traefik', join(projects, 'traefik'), ...settings];
    const installed = await execute(findPeer('helm-4') ?? '', args, { env });
    t.equal(installed.code, 0, installed.stderr);
    const rule = 'shop.example/*=frontend:80';
    await cluster.kubectl(['create', 'ingress', 'shop', '--class=traefik', `--rule=${rule}`]);
    const url = await urlOf('traefik');
    await eventually('the shop answers at its host name', () => answers(url, 'shop.example'));
    t.equal((await fetchText(url, 'other.example')).status, 404);
    const names = new URL(await urlOf('frontend'));
    t.equal(
      (await fetchText(`http://shop.example.localhost:${names.port}`)).status,
      200,
      'the shop also answers at a subdomain of .localhost',
    );
    await cluster.kubectl(['delete', '-f', '-'], { input: boutique });
  });

  await t.test('the members of a StatefulSet find each other', async (t) => {
    await apply(etcd);
    await untilReady('statefulset/etcd');
    const inPod = (pod: string, ...words: string[]) => cluster.kubectl(['exec', pod, '--', 'etcdctl', ...words]);
    t.match(await inPod('etcd-0', 'put', 'a', 'b'), 'OK');
    t.match(await inPod('etcd-2', 'get', 'a'), /^a\nb$/m);
    const members = await inPod('etcd-1', '--endpoints=etcd-0.etcd:2379', 'endpoint', 'health', '--cluster');
    t.equal(members.match(/is healthy/g)?.length, 3, members);
  });

  await t.test('subdomains of .localhost go through ingress-nginx, also to hosts with TLS', needsNginx, async (t) => {
    const [url = ''] = await nginxUrls();
    const addressOf = ['get', 'ingress', 'secure', '-o', 'jsonpath={.status.loadBalancer.ingress[0].ip}'];
    const isTold = async () => new URL(url).hostname === (await cluster.kubectl(addressOf));
    await eventually('the Ingress has its address, which ingress-nginx writes once a minute', isTold, 120_000);
    const { port } = new URL(await urlOf('hello'));
    const named = `http://secure.example.localhost:${port}/app/x`;
    await eventually('the balancer routes to the address of the Ingress', () => answers(named));
    t.match((await fetchText(named)).text, /^Hello from pod hello-/);
  });
});
