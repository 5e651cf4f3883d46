/**
 * Plays one role in the networks that `networks.sh` sets up. The first argument is the role: machine, node or pod. The
 * pod prints the responses that it gets.
 */
import { Resolver } from 'node:dns/promises';
import { existsSync, writeFileSync } from 'node:fs';
import { connect, createServer } from 'node:net';
import { join } from 'node:path';
import { sleep } from '../../../base/clock.ts';
import { familyItems } from '../../../base/net/ip-block.ts';
import { silentLog } from '../../../base/log.ts';
import { messageOf } from '../../../base/message-of.ts';
import { socketIn } from '../../../base/net/unix-socket.ts';
import { serveOutward } from '../../../cluster/balancer/sockets/outward-socket.ts';
import { serveResolver } from '../../../cluster/balancer/sockets/resolver-socket.ts';
import type { Layout } from '../../../cluster/state/layout/layout.ts';
import { startClusterRouter } from '../cluster-router.ts';
import { dialThrough } from '../dial.ts';
import { startNodeRouter } from '../node-router.ts';
import type { Target } from '../../../base/net/connect-target.ts';
import { startDnsServer } from './dns-server.ts';

const runDir = process.env['RUN'] ?? '';
const network = {
  podCidr: '10.244.0.0/16,fd00:10:244::/56',
  serviceCidr: '10.96.0.0/16,fd00:10:96::/112',
  nodeCidr: '10.95.0.0/24,fd00:10:95::/112',
};
const outside = '203.0.113.7';
const outsideV6 = 'fd77::7';
const pod = '10.244.1.5';

const untilThere = async (name: string): Promise<void> => {
  while (!existsSync(join(runDir, name))) await sleep(20);
};

/** Returns the first bytes from a server, or why none arrived. */
async function greetingOf({ host, port }: Target): Promise<string> {
  return new Promise((resolve) => {
    const socket = connect({ host, port });
    socket.once('data', (data) => {
      socket.destroy();
      resolve(data.toString());
    });
    socket.once('error', (error: NodeJS.ErrnoException) => resolve(error.code ?? error.message));
    socket.once('end', () => resolve('ended'));
  });
}

const greet = (host: string, port: number): void => {
  createServer((client) => client.end(`${client.localAddress}:${client.localPort}`)).listen(port, host);
};

const roles: Readonly<Record<string, () => Promise<void>>> = {
  machine: async () => {
    for (const host of [outside, outsideV6]) for (const port of [80, 443, 61_441, 65_535]) greet(host, port);
    greet('127.0.0.1', 80);
    startDnsServer('127.0.0.1');
    writeFileSync(join(runDir, 'resolv.conf'), 'nameserver 127.0.0.1\n');
    await serveOutward({ runDir, config: { network }, apiAddresses: [] as readonly string[] } as Layout);
    await serveResolver({ runDir }, join(runDir, 'resolv.conf'));
    writeFileSync(join(runDir, 'machine-is-there'), '');
    // act as an API server that calls a webhook
    await untilThere('pod-is-there');
    const webhook = await dialThrough(socketIn(runDir, 'node-1'), { host: pod, port: 8443 }, 'node-1 is not running');
    webhook.on('data', (data: Buffer) => writeFileSync(join(runDir, 'webhook-answered'), data));
  },
  node: async () => {
    await untilThere('machine-is-there');
    await startNodeRouter({ runDir, name: 'node-1', apiPort: 6443 });
    // in a real cluster, this router runs in the network namespace that encloses all nodes
    await startClusterRouter({
      runDir,
      apiAddresses: ['10.95.0.1', 'fd00:10:95::1'],
      apiPort: 6443,
      apiServiceAddresses: ['10.96.0.1', 'fd00:10:96::1'],
      clusterRanges: Object.values(network).flatMap(familyItems),
      log: { ...silentLog, warn: (_fields: object, text: string) => void process.stderr.write(text) },
    });
    writeFileSync(join(runDir, 'node-is-there'), '');
  },
  pod: async () => {
    greet(pod, 8443);
    await untilThere('node-is-there');
    writeFileSync(join(runDir, 'pod-is-there'), '');
    const resolver = new Resolver();
    resolver.setServers(['10.95.0.1']);
    const texts = await resolver.resolveTxt('big.example').catch(messageOf);
    const seen = {
      outside: await Promise.all([80, 443, 61_441, 65_535, 81].map((port) => greetingOf({ host: outside, port }))),
      outsideV6: await Promise.all([80, 443, 61_441, 65_535, 81].map((port) => greetingOf({ host: outsideV6, port }))),
      refused: await Promise.all(
        ['169.254.7.7', '10.96.0.9', '10.244.9.9', 'fd00:10:96::9', 'fd00:10:244:9::9'].map((host) =>
          greetingOf({ host, port: 80 }),
        ),
      ),
      // connects to a listener of the node directly, without the firewall's redirect
      listener: await greetingOf({ host: '10.95.0.1', port: 61_440 }),
      name: await resolver.resolve4('web.example').catch(messageOf),
      longTexts: texts.length,
    };
    await untilThere('webhook-answered');
    process.stdout.write(JSON.stringify(seen));
    process.exit();
  },
};

await roles[process.argv[2] ?? '']?.();
