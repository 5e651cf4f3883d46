/**
 * Tests real containers on several machines: runs the commands of docs/guides/several-machines.md, and checks the other
 * behaviour that the guide describes. The tests build on each other.
 */
import { execFileSync } from 'node:child_process';
import { join } from 'node:path';
import t, { type Test } from 'tap';
import { createCa, issueCertificate } from '../../base/crypto/certificate.ts';
import { shellLayer } from '../testing/image-files.ts';
import { buildImages } from '../testing/image-layout.ts';
import { joinBy, machinePlayer, machineSessionOf, longTimeoutsYaml } from '../testing/machine-session.ts';
import { machinesSkipReason, startMachines } from '../testing/test-machines.ts';

const timeout = 3_600_000;
t.setTimeout(timeout);

/** A web server that answers /cgi-bin/me with the client's address, and /big with 3 MB. */
const server = `mkdir -p /www/cgi-bin; head -c 3000000 /dev/zero >/www/big
printf '#!/bin/sh\\necho; echo $REMOTE_ADDR' >/www/cgi-bin/me; chmod +x /www/cgi-bin/me; echo serving; exec httpd -f -p 0.0.0.0:80 -h /www`;

const pod = (name: string, machine: string, container: object = {}, spec: object = {}) => ({
  apiVersion: 'v1',
  kind: 'Pod',
  metadata: { name, labels: { name } },
  spec: {
    ...(machine !== '' && { nodeSelector: { 'kuorum.dev/machine': machine } }),
    terminationGracePeriodSeconds: 0,
    containers: [{ name, image: 'box:1', command: ['sh', '-c', server], ...container }],
    ...spec,
  },
});

const service = (name: string, port: object, type = 'ClusterIP') => ({
  apiVersion: 'v1',
  kind: 'Service',
  metadata: { name },
  spec: { type, selector: { name }, ports: [port] },
});

const webhook = `require('https').createServer({ key: process.env.KEY, cert: process.env.CERT }, async (request, response) => {
  const review = JSON.parse(Buffer.concat(await request.toArray()));
  response.setHeader('content-type', 'application/json');
  response.end(JSON.stringify({ ...review, response: { uid: review.request.uid, allowed: false, status: { message: 'no, says the pod' } } }));
}).listen(443)`;

void t.test('pods work across several machines', { skip: machinesSkipReason(), timeout }, async (t) => {
  const { machines, stop } = await startMachines('a', 'b', 'c', 'd');
  t.teardown(stop);
  const { a, b, c, d } = machines;
  const step = (title: string, work: (t: Test) => Promise<void>) => t.test(title, { timeout }, work);
  const apply = (...items: object[]) =>
    a.ok('kubectl apply -f -', JSON.stringify({ apiVersion: 'v1', kind: 'List', items }));
  const field = (name: string, path: string) => a.ok(`kubectl get ${name} -o 'jsonpath={${path}}'`);
  const ready = (names: string) => a.ok(`kubectl wait --for=condition=Ready --timeout=280s pod ${names}`);
  const get = (from: string, url: string) => `kubectl exec ${from} -- timeout 10 wget -qO- ${url}`;
  const play = machinePlayer(machines);
  const guide = machineSessionOf('docs/guides/several-machines.md');
  const leaving = guide.findIndex(({ command }) => command.startsWith('kuorum leave'));
  await a.ok('cat >cluster.yaml', `nodes: {count: 1}\n${longTimeoutsYaml}`);
  await b.ok('cat >cluster.yaml', 'network: {openOn: [eth0]}');
  // Set the MTU before b has connections. They would keep their segment size, and hang on packets that b drops.
  b.asRoot('ip link set eth0 mtu 1280');

  await step("the guide's session works", (t) => play(t, guide.slice(0, leaving)));

  await step('a loaded image reaches all machines, including one that joins later', async (t) => {
    await a.ok('kubectl delete deployment hello');
    const layout = await buildImages(join(a.home, 'box'), { shell: shellLayer }, [
      { names: ['box:1'], layers: ['shell'], config: {} },
    ]);
    execFileSync('chmod', ['-R', 'a+rX', layout]);
    t.match(await a.ok('kuorum image load ./box/layout'), /Loaded box:1.*\n {2}b has it too\n {2}c has it too/);
    // the firewall keeps d and c from dialing each other
    d.firewall('tcp dport 6445 drop', `ip saddr ${c.address} drop`);
    await joinBy(a, d);
    t.match(await d.until('kuorum image list', /box:1/), /box:1/);
  });

  await step('pods reach each other without source NAT, whatever the MTU (flannel#1614, calico#3145)', async (t) => {
    await apply(
      ...['a', 'b', 'c', 'd'].map((name) => pod(name, name)),
      service('b', { port: 8080, targetPort: 80, nodePort: 30_080 }, 'LoadBalancer'),
    );
    await ready('a b c d');
    for (const [from, to] of ['ab', 'ba', 'bc', 'dc', 'cd']) {
      const source = await field(`pod/${from}`, '.status.podIP');
      const target = await field(`pod/${to}`, '.status.podIP');
      t.equal(await a.until(get(from!, `${target}/cgi-bin/me`), /\d/), source, `${from} to ${to}`);
      t.equal(await a.ok(`kubectl exec ${from} -- sh -c 'timeout 60 wget -qO- ${target}/big | wc -c'`), '3000000');
    }
    t.equal(
      await c.until(get('a', 'b.default.svc.cluster.local:8080/cgi-bin/me'), /\d/),
      await field('pod/a', '.status.podIP'),
      'DNS and a Service',
    );
  });

  await step('logs, port-forward and top reach other machines', async (t) => {
    t.equal(await d.ok('kubectl logs b'), 'serving');
    const forward =
      'kubectl port-forward pod/d 18080:80 >/dev/null & until busybox wget -qO- 127.0.0.1:18080/big 2>/dev/null; do sleep 0.5; done | wc -c; kill $!';
    t.equal(await b.ok(forward), '3000000');
    t.match(await b.until('kubectl top nodes', /(node-\d +\d+m[^]*){4}/), /node-4/);
  });

  await step(
    'NodePorts and load balancers work on each machine, and from outside only if cluster.yaml allows it',
    async (t) => {
      const address = await a.until("kubectl get service b -o 'jsonpath={..ingress[0].ip}'", /127/);
      const ask = (place: string) => `timeout 10 busybox wget -qO- ${place}/cgi-bin/me`;
      for (const machine of [a, b, c]) t.match(await machine.until(ask(`${address}:8080`), /\d/), /^10\./);
      for (const port of [30_080, 8080]) t.match(await c.until(ask(`${b.address}:${port}`), /\d/), /^10\./);
      t.match((await c.run(ask(`${a.address}:30080`))).stderr, /refused/);
    },
  );

  await step('a NetworkPolicy distinguishes between pods on other machines', async (t) => {
    const spec = {
      podSelector: { matchLabels: { name: 'b' } },
      ingress: [{ from: [{ podSelector: { matchLabels: { name: 'a' } } }] }],
    };
    await apply({ apiVersion: 'networking.k8s.io/v1', kind: 'NetworkPolicy', metadata: { name: 'only-a' }, spec });
    await a.until(`${get('c', 'b:8080/cgi-bin/me')} || echo blocked`, /blocked/);
    t.match(await a.ok(get('a', 'b:8080/cgi-bin/me')), /^10\./);
  });

  await step('API servers call a webhook on another machine', async (t) => {
    const ca = await createCa('hook-ca', 1);
    const { cert, key } = await issueCertificate(
      ca,
      { commonName: 'hook', names: ['hook.default.svc'], usages: ['server'] },
      1,
    );
    const env = Object.entries({ CERT: cert, KEY: key }).map(([name, value]) => ({ name, value }));
    const hook = {
      name: 'hook.example.com',
      clientConfig: { service: { name: 'hook', namespace: 'default' }, caBundle: btoa(ca.cert) },
      rules: [{ apiGroups: [''], apiVersions: ['v1'], operations: ['CREATE'], resources: ['secrets'] }],
      sideEffects: 'None',
      admissionReviewVersions: ['v1'],
    };
    await apply(
      pod('hook', 'b', { image: 'kuorum.dev/hello', command: ['node', '-e', webhook], env }),
      service('hook', { port: 443 }),
      {
        apiVersion: 'admissionregistration.k8s.io/v1',
        kind: 'ValidatingWebhookConfiguration',
        metadata: { name: 'hook' },
        webhooks: [hook],
      },
    );
    t.match(await c.until('kubectl create secret generic s --dry-run=server 2>&1', /says the pod/), /denied/);
  });

  await step('a volume stays on its machine, and the next pod using it is scheduled there', async (t) => {
    const volumes = [{ name: 'data', persistentVolumeClaim: { claimName: 'data' } }];
    const user = (name: string, machine: string) =>
      pod(name, machine, { volumeMounts: [{ name: 'data', mountPath: '/data' }] }, { volumes });
    const spec = { accessModes: ['ReadWriteMany'], resources: { requests: { storage: '1Mi' } } };
    await apply(
      { apiVersion: 'v1', kind: 'PersistentVolumeClaim', metadata: { name: 'data' }, spec },
      user('first', 'c'),
    );
    await ready('first');
    await a.ok("kubectl exec first -- sh -c 'echo kept >/data/file'");
    await apply(user('next', ''), user('elsewhere', 'a'));
    await ready('next');
    t.equal(await a.ok('kubectl exec next -- cat /data/file'), 'kept');
    t.match(
      await a.until("kubectl get pod elsewhere -o 'jsonpath={..message}'", /available/),
      /PersistentVolume's node affinity/,
    );
  });

  await step('pods keep their network when a link process restarts or a machine changes its address', async (t) => {
    await b.ok('kuorum kill link && kuorum start link');
    a.changeAddress('198.51.100.21');
    t.match(await a.until(get('a', 'b:8080/cgi-bin/me'), /\d/), /^10\./);
    await d.until('kuorum leave --dry-run', /nothing was changed/i); // d may learn a's new address later than b
    await d.ok('kuorum leave --yes');
    t.match(await a.ok('kuorum machine remove c --dry-run'), /lose the volume of default\/data$/m);
    t.match(await c.ok('kuorum leave --dry-run'), /lose the volume of default\/data$/m);
    t.match((await c.run('kuorum leave')).stderr, /leaving deletes the volumes of default\/data\./);
  });

  await step('the rest of the guide works', (t) => play(t, guide.slice(leaving)));
});
