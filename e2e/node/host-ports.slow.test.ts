/** Users can reach the Services of real pods from this machine. */
import { Resolver } from 'node:dns/promises';
import { createServer } from 'node:net';
import t from 'tap';
import { eventually } from '../../testing/eventually.ts';
import { hasOwnNetwork, inOwnNetwork } from '../../node/kubelet/testing/own-network.ts';
import { ociMissing } from '../../node/runtime/testing/busybox.ts';
import { skipUnlessInstalled } from '../../testing/peers.ts';
import { freePorts } from '../../testing/ports.ts';
import { startContainerCluster } from '../testing/container-cluster.ts';
import { sendRequest } from '../testing/send-request.ts';

t.setTimeout(700_000); // only catches a hang; busy machines are slow

const options = { skip: ociMissing() ?? skipUnlessInstalled('kubectl'), timeout: 300_000 };

/** True if the port answers with 200. It always reconnects, because open connections outlive the listener. */
const answers = (port: number, host = '127.0.0.1'): Promise<boolean> =>
  sendRequest(`http://${host}:${port}`, { timeout: 5000 }).then(
    ({ code }) => code === 200,
    () => false,
  );

/** A script for a pod. It sends a GET to the host and port in its arguments, and prints the response's first word. */
const askFromPod = `
const [host, port] = process.argv.slice(1);
const request = require('node:http').get({ host, port, timeout: 20000 }, (response) => {
  response.once('data', (chunk) => (console.log(String(chunk).split(' ')[0]), process.exit()));
});
request.on('timeout', () => request.destroy(new Error('silence')));
request.on('error', (error) => console.log(error.code ?? error.message));`;

/** Fetches a .localhost URL from 127.0.0.1, as browsers do. The system's resolver may not know such names. */
async function pageOf(url: string): Promise<string> {
  const { host, port } = new URL(url);
  return (await sendRequest(`http://127.0.0.1:${port}`, { headers: { host } })).text;
}

if (!hasOwnNetwork) void t.test('Services at 127.0.0.1', options, inOwnNetwork);
else {
  void t.test('NodePorts, load balancers and .localhost names answer on this machine', options, async (t) => {
    const cluster = await startContainerCluster(t);
    const kubectl = (text: string): Promise<string> => cluster.kubectl(text.split(' '));
    const [port = 0] = await freePorts(1);
    await kubectl('create deployment hello --image=kuorum.dev/hello');
    await kubectl('expose deployment hello --type=NodePort --port=80 --target-port=8080');
    const nodePort = Number(await kubectl('get service hello -o jsonpath={.spec.ports[0].nodePort}'));
    await eventually('the NodePort answers', () => answers(nodePort));

    const nodeAddresses = (
      await kubectl('get nodes -o jsonpath={.items[*].status.addresses[?(@.type=="ExternalIP")].address}')
    )
      .trim()
      .split(' ');
    t.equal(new Set(nodeAddresses).size, 2, 'each node has an address of its own on this machine');
    for (const address of nodeAddresses)
      await eventually(`the NodePort answers at ${address}`, () => answers(nodePort, address));

    t.equal(await cluster.run('url', 'hello'), `http://127.0.0.1:${nodePort}\n`);
    const takenPort = nodePort === 30_001 ? 30_002 : 30_001;
    const holder = createServer().listen(takenPort, '127.0.0.1');
    t.teardown(() => holder.close());
    await kubectl(`create service nodeport taken --tcp=80 --node-port=${takenPort}`);
    await eventually('url warns of a NodePort that another program holds', async () =>
      (await cluster.tryRun('url', 'taken')).stderr.includes('does not lead to the Service, because another program'),
    );
    await kubectl('expose deployment hello --name=inner --port=80 --target-port=8080');
    const inner = (await cluster.run('url', 'service/inner')).trim();
    t.match(inner, /^http:\/\/inner\.default\.localhost:\d+$/);
    t.match(await cluster.tryRun('url', 'helo'), {
      code: 1,
      stderr: /there is no Service default\/helo. Did you mean hello\?/,
    });
    t.match(await pageOf(inner), /^Hello from pod hello-/);
    const dns = '-n kube-system service kube-dns';
    await cluster.kubectl(['patch', ...dns.split(' '), '-p', '{"spec":{"type":"NodePort"}}']);
    const resolver = new Resolver({ timeout: 5000 });
    resolver.setServers([`127.0.0.1:${await kubectl(`get ${dns} -o jsonpath={.spec.ports[0].nodePort}`)}`]);
    await eventually('a UDP NodePort answers', async () => {
      const addresses = await resolver.resolve4('kubernetes.default.svc.cluster.local').catch(() => []);
      return addresses.join() === '10.96.0.1';
    });

    const addresses: string[] = [];
    for (const name of ['first', 'second']) {
      await kubectl(`expose deployment hello --name=${name} --type=LoadBalancer --port=${port} --target-port=8080`);
      await eventually(`${name} has an address`, async () => {
        addresses.push(await kubectl(`get service ${name} -o jsonpath={.status.loadBalancer.ingress[0].ip}`));
        return addresses.at(-1)?.startsWith('127.') === true;
      });
    }
    const [first = '', second = ''] = addresses.filter((address) => address !== '');
    t.not(first, second, 'load balancers with the same port have addresses of their own');
    t.ok(await answers(port, first));
    t.ok(await answers(port, second));
    t.ok(await answers(port), 'the first load balancer answers at localhost, too');

    const [pod = ''] = (await kubectl('get pods -o name')).split('\n');
    const fromPod = async (host: string, at: number): Promise<string> =>
      (await cluster.kubectl(['exec', pod, '--', process.execPath, '-e', askFromPod, host, String(at)])).trim();
    t.equal(await fromPod(second, port), 'Hello', 'a backend pod reaches its own load balancer');
    t.equal(await fromPod(nodeAddresses[1] ?? '', nodePort), 'Hello', 'a pod reaches a NodePort');
    t.equal(await fromPod(second, 9), 'ECONNREFUSED');
    t.equal(await fromPod('127.0.0.1', 8080), 'Hello', 'inside a pod, localhost still means the pod itself');
    t.equal(await fromPod('127.0.0.1', port), 'ECONNREFUSED');

    await cluster.run('kill', 'front');
    t.notOk(await answers(nodePort));
    await cluster.run('start', 'front');
    await eventually('the restarted balancer reopens the NodePort', () => answers(nodePort));

    await eventually('the restarted balancer reopens the load balancer’s port', () => answers(port, second));

    await kubectl('delete service first');
    t.notOk(await answers(port, first), 'the port is already closed when the deletion of its Service completes');
    await cluster.kubectl(['patch', 'service', 'second', '-p', '{"spec":{"type":"ClusterIP"}}']);
    await eventually('the port closes once the type is ClusterIP', async () => !(await answers(port, second)));
    await eventually(
      'the address is removed, too',
      async () => (await kubectl('get service second -o jsonpath={.status.loadBalancer}')) === '{}',
    );
  });
}
