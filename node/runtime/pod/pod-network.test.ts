import { execFile, spawn } from 'node:child_process';
import { existsSync } from 'node:fs';
import { mkdtemp, rm } from 'node:fs/promises';
import { tmpdir } from 'node:os';
import { join } from 'node:path';
import { promisify } from 'node:util';
import t from 'tap';
import { seededRandom } from '../../../base/random.ts';
import { eventually } from '../../../testing/eventually.ts';
import { ociMissing } from '../testing/busybox.ts';
import { checkSysctls, hasNamespaces, makeNamespaces, removeNamespaces } from './pod-namespaces.ts';
import { PodNetwork } from './pod-network.ts';

const run = promisify(execFile);
const skip = ociMissing() ?? false;

void t.test('pods reach each other and the node; a disconnected pod frees its address', { skip }, async (t) => {
  const folder = await mkdtemp(join(tmpdir(), 'kuorum net-'));
  const network = await PodNetwork.own(join(folder, 'node'));
  const pods = ['aaaa', 'bbbb'];
  t.teardown(async () => {
    for (const pod of pods) await removeNamespaces(join(folder, pod));
    await network.remove();
    await rm(folder, { recursive: true });
  });
  const inPod = (pod: string, ...command: string[]) =>
    run('nsenter', [`--net=${join(folder, pod, 'network')}`, ...command]);
  const settings = { own: ['network'] as const, sysctls: { 'net.ipv4.ip_unprivileged_port_start': '80' } };
  const connect = async (pod: string): Promise<readonly string[]> => {
    await makeNamespaces(join(folder, pod), settings);
    return network.connect(pod, join(folder, pod, 'network'));
  };
  await t.rejects(connect('aaaa'), { message: 'no pod CIDR is known yet' });
  await removeNamespaces(join(folder, 'aaaa'));
  await network.setPodCidr('10.99.7.0/29', []);
  const addresses = [await connect('aaaa'), await connect('bbbb')];
  t.strictSame(addresses, [['10.99.7.2'], ['10.99.7.3']]);
  const filters = 'cat /proc/sys/net/bridge/bridge-nf-call-* 2>/dev/null || :';
  const filtered = await run('nsenter', [`--net=${network.namespace}`, 'sh', '-c', filters]);
  t.notMatch(filtered.stdout, /1/, 'bridge-nf-call is off, so that a pod can reach itself through a Service');
  const { stdout } = await inPod('aaaa', 'cat', '/proc/sys/net/ipv4/ip_unprivileged_port_start');
  t.equal(stdout, '80\n');

  const server = spawn('nsenter', [
    `--net=${join(folder, 'bbbb', 'network')}`,
    'busybox',
    'nc',
    '-ll',
    '-p',
    '80',
    '-e',
    'echo',
    'hello',
  ]);
  t.teardown(() => server.kill());
  const ask = async (...where: string[]): Promise<string> =>
    (await run('nsenter', [...where, 'busybox', 'nc', '-w', '5', '10.99.7.3', '80']).catch(() => ({ stdout: '' })))
      .stdout;
  await eventually(
    'another pod gets an answer',
    async () => (await ask(`--net=${join(folder, 'aaaa', 'network')}`)) === 'hello\n',
  );
  await eventually('the node gets an answer', async () => (await ask(`--net=${network.namespace}`)) === 'hello\n');

  await network.disconnect('aaaa', ['10.99.7.2']);
  await network.disconnect('aaaa', ['10.99.7.2']);
  t.equal((await inPod('aaaa', 'ip', '-o', 'link', 'show', 'type', 'veth')).stdout, '');
  const wayTo = (address: string): Promise<unknown> =>
    run('nsenter', [`--net=${network.namespace}`, 'ip', 'route', 'get', address]);
  await t.rejects(wayTo('10.99.7.2'), /No route to host/, 'packets to a pod that is gone are refused');
  const again = await PodNetwork.own(join(folder, 'node'));
  await again.setPodCidr('10.99.7.0/29', ['10.99.7.3']);
  await t.resolves(wayTo('10.99.7.3'));
  await t.rejects(wayTo('10.99.7.2'), /No route to host/);
  await eventually(
    'a restart leaves pods connected',
    async () => (await ask(`--net=${again.namespace}`)) === 'hello\n',
  );
});

const hasIpv6 = existsSync('/proc/sys/net/ipv6');

void t.test('pods reach each other by IPv6, but not by link-local address', { skip: skip || !hasIpv6 }, async (t) => {
  const folder = await mkdtemp(join(tmpdir(), 'kuorum-net6-'));
  const network = await PodNetwork.own(join(folder, 'node'));
  const pods = ['aaaa', 'bbbb'];
  t.teardown(async () => {
    for (const pod of pods) await removeNamespaces(join(folder, pod));
    await network.remove();
    await rm(folder, { recursive: true });
  });
  const inPod = (pod: string, ...command: string[]): Promise<{ stdout: string }> =>
    run('nsenter', [`--net=${join(folder, pod, 'network')}`, ...command]).catch(() => ({ stdout: '' }));
  await network.setPodCidr('10.99.7.0/29,fd00:99:7::/64', []);
  const addresses = [];
  for (const pod of pods) {
    await makeNamespaces(join(folder, pod), { own: ['network'], sysctls: network.podSysctls });
    addresses.push(await network.connect(pod, join(folder, pod, 'network')));
  }
  t.strictSame(addresses, [
    ['10.99.7.2', 'fd00:99:7::2'],
    ['10.99.7.3', 'fd00:99:7::3'],
  ]);
  const program = `require('net').createServer((c) => c.end('hello')).listen(80, '::')`;
  const server = spawn('nsenter', [`--net=${join(folder, 'bbbb', 'network')}`, process.execPath, '-e', program]);
  t.teardown(() => server.kill());
  const ask = async (host: string): Promise<string> => {
    const client = `require('net').connect({ port: 80, host: '${host}', timeout: 2000 })
      .on('timeout', () => process.exit(1)).pipe(process.stdout)`;
    return (await inPod('aaaa', process.execPath, '-e', client)).stdout;
  };
  await eventually('a request over IPv6 gets an answer', async () => (await ask('fd00:99:7::3')) === 'hello');
  t.equal(await ask('10.99.7.3'), 'hello', 'a request over IPv4 gets an answer');
  const link = /inet6 (fe80:[^/]*)/.exec((await inPod('bbbb', 'ip', '-6', 'address', 'show', 'dev', 'eth0')).stdout);
  t.equal(await ask(`${link?.[1]}%eth0`), '', 'link-local traffic is blocked, as it bypasses the node');
});

void t.test('a new pod answers at once, even if it reuses the address of an earlier pod', { skip }, async (t) => {
  const folder = await mkdtemp(join(tmpdir(), 'kuorum-net-'));
  const network = await PodNetwork.own(join(folder, 'node'));
  const pods: { name: string; addresses: readonly string[] }[] = [];
  t.teardown(async () => {
    for (const { name } of pods) await removeNamespaces(join(folder, name));
    await network.remove();
    await rm(folder, { recursive: true });
  });
  // these ranges have only five pod addresses each, so the 12 pods must reuse them
  await network.setPodCidr(hasIpv6 ? '10.99.7.0/29,fd00:99:7::/125' : '10.99.7.0/29', []);
  const random = seededRandom(1);
  for (let i = 0; i < 12; i++) {
    for (const gone of pods.length < 3 ? [] : pods.splice(random.below(pods.length), 1)) {
      await network.disconnect(gone.name, gone.addresses);
      network.release(gone.addresses);
      await removeNamespaces(join(folder, gone.name));
    }
    const name = `pod${i}`;
    await makeNamespaces(join(folder, name), { own: ['network'], sysctls: network.podSysctls });
    const addresses = await network.connect(name, join(folder, name, 'network'));
    pods.push({ name, addresses });
    // a stale ARP or NDP entry would fail this ping, because the kernel takes more than five seconds to refresh one
    const ping = [`--net=${network.namespace}`, 'busybox', 'ping', '-c', '1', '-W', '5'];
    for (const address of addresses) await t.resolves(run('nsenter', [...ping, address]), `${name} at ${address}`);
  }
});

void t.test(
  'a pod reaches its node’s loopback range, but the pod’s localhost is unreachable from outside',
  { skip },
  async (t) => {
    const folder = await mkdtemp(join(tmpdir(), 'kuorum-net-'));
    const network = await PodNetwork.own(join(folder, 'node'));
    t.teardown(async () => {
      await removeNamespaces(join(folder, 'pod'));
      await network.remove();
      await rm(folder, { recursive: true });
    });
    const route = ['ip', 'route', 'add', '127.25.43.0/24', 'dev', 'lo', 'table', 'local'];
    await run('nsenter', [`--net=${network.namespace}`, ...route]);
    await network.setPodCidr('10.99.7.0/29', []);
    const pod = join(folder, 'pod', 'network');
    await makeNamespaces(join(folder, 'pod'), { own: ['network'], sysctls: network.podSysctls });
    await network.connect('pod', pod);
    /** Returns how the pod's kernel routes a packet. `from ADDRESS iif eth0` describes an incoming packet. */
    const routeOf = async (text: string): Promise<string> => {
      const found = run('nsenter', [`--net=${pod}`, 'ip', 'route', 'get', ...text.split(' ')]);
      return found.then(
        ({ stdout }) => stdout.trim().split('\n')[0] ?? '',
        () => 'dropped',
      );
    };
    t.match(await routeOf('127.25.43.51'), /^127\.25\.43\.51 via 10\.99\.7\.1 dev eth0 .*src 10\.99\.7\.2/);
    t.match(
      await routeOf('10.99.7.2 from 127.25.43.51 iif eth0'),
      /^local 10\.99\.7\.2 from 127\.25\.43\.51/,
      'replies are accepted',
    );
    t.match(await routeOf('127.0.0.1'), /^local 127\.0\.0\.1 dev lo/);
    t.equal(await routeOf('127.0.0.1 from 10.99.7.1 iif eth0'), 'dropped', 'localhost is unreachable from outside');
    t.equal(await routeOf('10.99.7.2 from 127.0.0.1 iif eth0'), 'dropped');
  },
);

void t.test('hasNamespaces is true only while all the namespaces exist', { skip }, async (t) => {
  const folder = join(await mkdtemp(join(tmpdir(), 'kuorum-ns-')), 'ns');
  await makeNamespaces(folder, { own: ['ipc'], sysctls: { 'kernel.shmmni': '77' } });
  t.equal(await hasNamespaces(folder, ['ipc']), true);
  t.equal(await hasNamespaces(folder, ['ipc', 'network']), false);
  const { stdout } = await run('nsenter', [`--ipc=${join(folder, 'ipc')}`, 'cat', '/proc/sys/kernel/shmmni']);
  t.equal(stdout, '77\n');
  await removeNamespaces(folder);
  await removeNamespaces(folder);
  t.equal(await hasNamespaces(folder, ['ipc']), false);
  await rm(join(folder, '..'), { recursive: true });
});

void t.test('sysctls that would have an effect outside the pod are refused', (t) => {
  checkSysctls(['net.core.somaxconn', 'kernel.sem', 'fs.mqueue.msg_max'], ['network', 'ipc']);
  t.throws(() => checkSysctls(['kernel.hostname'], ['network']), { message: /is not namespaced/ });
  t.throws(() => checkSysctls(['net.core.somaxconn'], ['ipc']), { message: /not allowed with the host's network/ });
  t.throws(() => checkSysctls(['net./../../x'], ['network']), { message: /invalid sysctl/ });
  t.throws(() => checkSysctls(['net...kernel.panic'], ['network']), { message: /invalid sysctl/ });
  t.end();
});
