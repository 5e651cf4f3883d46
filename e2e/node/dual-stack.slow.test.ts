/** A dual-stack cluster whose primary family is IPv6. Nodes, pods, Services and DNS names must have both families. */
import { execFileSync } from 'node:child_process';
import { createSocket } from 'node:dgram';
import { existsSync } from 'node:fs';
import { get } from 'node:http';
import t, { type Test } from 'tap';
import type { Node, Pod, PodSpec, Service } from '../../api/types/core-v1.ts';
import { hostPort } from '../../base/net/host-port.ts';
import { eventually } from '../../testing/eventually.ts';
import { hasOwnNetwork, inOwnNetwork } from '../../node/kubelet/testing/own-network.ts';
import { ociMissing } from '../../node/runtime/testing/busybox.ts';
import { skipUnlessInstalled } from '../../testing/peers.ts';
import { startContainerCluster } from '../testing/container-cluster.ts';

t.setTimeout(700_000); // only catches a hang; busy machines are slow

const ipv6Missing = existsSync('/proc/sys/net/ipv6') ? false : 'the kernel has no IPv6';
const options = { skip: ociMissing() ?? (ipv6Missing || skipUnlessInstalled('kubectl')), timeout: 300_000 };

/** A script for a pod: an HTTP server that responds with the client's address. */
const server = `require('node:http')
  .createServer(({ socket }, response) => response.end(socket.remoteAddress)).listen(8080, '::');`;

/** Addresses outside the cluster, from the ranges reserved for documentation. The test serves UDP on them. */
const outside = ['203.0.113.2', '2001:db8:99::2'];

/**
 * A script that sends a datagram to each host in its arguments and prints the answers. It retries, because outbound
 * traffic does not work for the first seconds after the nodes start.
 */
const datagrams = `
const ask = (host) => new Promise((resolve) => {
  const socket = require('node:dgram').createSocket(host.includes(':') ? 'udp6' : 'udp4');
  const again = setInterval(() => socket.send('hello', 5353, host, () => {}), 200);
  socket.on('error', () => {}).on('message', (text) => {
    clearInterval(again);
    socket.close();
    console.log(host, String(text));
    resolve();
  });
});
(async () => { for (const host of process.argv.slice(1)) await ask(host); })();`;

/** Adds the `outside` addresses to this network namespace, and starts a UDP echo server on each. */
async function answerOutside(t: Test): Promise<void> {
  for (const host of outside) {
    const isV6 = host.includes(':');
    execFileSync('ip', ['address', 'add', `${host}/${isV6 ? 128 : 32}`, 'dev', 'lo']);
    const socket = createSocket(isV6 ? 'udp6' : 'udp4');
    socket.on('message', (text, from) => socket.send(text, from.port, from.address));
    await new Promise<void>((resolve) => socket.bind(5353, host, resolve));
    t.teardown(() => socket.close());
  }
}

/** A script that prints its pod's addresses, and then the HTTP status of each URL in its arguments. */
const client = `
const { get } = require(process.env.SCHEME === 'https' ? 'node:https' : 'node:http');
const ask = (url, family) =>
  new Promise((resolve) =>
    get(url, { family, rejectUnauthorized: false, timeout: 5000 }, (response) => resolve(response.resume().statusCode))
      .on('timeout', function () { this.destroy(new Error('timeout')); })
      .on('error', (error) => resolve(error.message)));
(async () => {
  console.log(process.env.IPS);
  for (const text of process.argv.slice(1)) {
    const [url, family] = text.split(' ');
    console.log(text, await ask(url, Number(family ?? 0)));
  }
})();`;

const statusAt = (host: string, port: number): Promise<number | undefined> =>
  new Promise((resolve) => {
    const request = get({ host, port, agent: false, timeout: 5000 }, (response) => {
      response.resume();
      resolve(response.statusCode);
    });
    request.on('error', () => resolve(undefined)).on('timeout', () => request.destroy());
  });

const families = (ips: readonly string[] | undefined): string[] =>
  (ips ?? []).map((ip) => (ip.includes(':') ? 'IPv6' : 'IPv4'));
const both = ['IPv6', 'IPv4'];

if (!hasOwnNetwork) void t.test('dual stack', options, inOwnNetwork);
else {
  void t.test('nodes, pods, Services and DNS names have both IP families', options, async (t) => {
    const network = { podCidr: 'fd00:10:244::/56,10.244.0.0/16' };
    const cluster = await startContainerCluster(t, { network });
    const apply = (kind: string, name: string, spec: object): Promise<string> => {
      const object = { apiVersion: 'v1', kind, metadata: { name, labels: { app: name } }, spec };
      return cluster.kubectl(['apply', '-f', '-'], { input: JSON.stringify(object) });
    };
    const read = async <T>(...what: string[]): Promise<T> =>
      JSON.parse(await cluster.kubectl(['get', ...what, '-o', 'json'])) as T;
    const run = (name: string, nodeName: string, args: string[], more: object = {}): Promise<string> => {
      const IPS = { name: 'IPS', valueFrom: { fieldRef: { fieldPath: 'status.podIPs' } } };
      const container = {
        name: 'c',
        image: 'kuorum.dev/hello',
        command: [process.execPath, '-e'],
        args,
        env: [IPS],
        ...more,
      };
      const spec: PodSpec = {
        nodeName,
        containers: [container],
        restartPolicy: 'Never',
        terminationGracePeriodSeconds: 0,
      };
      return apply('Pod', name, spec);
    };

    const node = await read<Node>('node', 'node-1');
    t.strictSame(families(node.spec?.podCIDRs), both);
    const internal = node.status?.addresses?.filter(({ type }) => type === 'InternalIP');
    t.strictSame(families(internal?.map(({ address }) => address)), both);

    await run('web', 'node-1', [server], { readinessProbe: { httpGet: { port: 8080 }, periodSeconds: 1 } });
    const ports = [{ port: 80, targetPort: 8080 }];
    await apply('Service', 'web', {
      type: 'NodePort',
      selector: { app: 'web' },
      ports,
      ipFamilyPolicy: 'RequireDualStack',
    });
    await cluster.kubectl(['wait', 'pod/web', '--for=condition=Ready', '--timeout=120s']);
    const podIps = (await read<Pod>('pod', 'web')).status?.podIPs?.map(({ ip }) => ip);
    t.strictSame(families(podIps), both);
    const { spec } = await read<Service>('service', 'web');
    t.strictSame(families(spec?.clusterIPs), both);

    const urls = [
      ...(podIps ?? []).map((ip) => `http://${hostPort(ip, 8080)}/`),
      ...(spec?.clusterIPs ?? []).map((ip) => `http://${hostPort(ip, 80)}/`),
      'http://web/ 6',
      'http://web/ 4',
    ];
    const answersOf = async (name: string): Promise<string[]> => {
      await cluster.kubectl(['wait', `pod/${name}`, '--for=jsonpath={.status.phase}=Succeeded', '--timeout=120s']);
      return (await cluster.kubectl(['logs', name])).trim().split('\n');
    };
    await run('client', 'node-2', [client, ...urls]);
    const [own = '', ...answers] = await answersOf('client');
    t.strictSame(families(own.split(',')), both, 'the downward API reports both IP families');
    t.strictSame(
      answers,
      urls.map((url) => `${url} 200`),
    );
    const api = ['https://kubernetes.default/version'];
    await run('admin', 'node-1', [client, ...api], { env: [{ name: 'SCHEME', value: 'https' }] });
    t.strictSame(
      (await answersOf('admin')).slice(1),
      api.map((url) => `${url} 200`),
    );

    if (!skipUnlessInstalled('slirp4netns')) {
      await answerOutside(t);
      await run('datagrams', 'node-1', [datagrams, ...outside]);
      t.strictSame(
        await answersOf('datagrams'),
        outside.map((host) => `${host} hello`),
        'UDP reaches outside networks',
      );
    }

    const nodePort = spec?.ports?.[0]?.nodePort ?? 0;
    for (const host of ['127.0.0.1', '::1']) {
      await eventually(`the NodePort answers at ${host}`, async () => (await statusAt(host, nodePort)) === 200);
    }

    await run('web-2', 'node-2', [server], { readinessProbe: { httpGet: { port: 8080 }, periodSeconds: 1 } });
    await cluster.kubectl(['label', 'pod/web-2', 'app=web', '--overwrite']);
    await cluster.kubectl(['patch', 'service/web', '-p', '{"spec":{"externalTrafficPolicy":"Local"}}']);
    await cluster.kubectl(['wait', 'pod/web-2', '--for=condition=Ready', '--timeout=120s']);
    const atNode = (internal ?? []).map(({ address }) => `http://${hostPort(address, nodePort)}/`);
    const repeated = Array.from({ length: 8 }, () => atNode).flat();
    await run('remote', 'node-2', [client, ...repeated]);
    t.strictSame(
      (await answersOf('remote')).slice(1),
      repeated.map((url) => `${url} 200`),
      'with externalTrafficPolicy: Local, the NodePort of another node answers every connection of a pod',
    );
  });
}
