/**
 * Upgrades a running cluster with real containers.
 * KUORUM_PREVIOUS is the folder of the built release to upgrade from; default: a copy of the current build.
 */
import { once } from 'node:events';
import { cpSync, mkdtempSync, rmSync, symlinkSync, writeFileSync } from 'node:fs';
import { tmpdir } from 'node:os';
import { join, resolve } from 'node:path';
import t from 'tap';
import { eventually } from '../../testing/eventually.ts';
import { hasOwnNetwork, inOwnNetwork } from '../../node/kubelet/testing/own-network.ts';
import { ociMissing } from '../../node/runtime/testing/busybox.ts';
import { buildOnce, execute, placeCluster, startKuorum } from '../../testing/local-cluster.ts';
import { skipUnlessInstalled } from '../../testing/peers.ts';
import { countingWriter } from '../testing/writers.ts';

const options = { skip: ociMissing() ?? skipUnlessInstalled('kubectl'), timeout: 1_500_000 };
t.setTimeout(options.timeout);

function copyOfThis(folder: string): string {
  for (const name of ['bin', 'dist', 'package.json']) cpSync(name, join(folder, name), { recursive: true });
  symlinkSync(resolve('node_modules'), join(folder, 'node_modules'));
  return folder;
}

if (!hasOwnNetwork) void t.test('kuorum upgrade', options, (t) => inOwnNetwork(t, options.timeout));
else {
  void t.test('an upgrade keeps the quorum, loses no write and restarts no container', options, async (t) => {
    const folder = mkdtempSync(join(tmpdir(), 'kuorum-upgrade-'));
    process.env['KUORUM_IMAGES'] = join(folder, 'images');
    const env = buildOnce();
    const previous = join(process.env['KUORUM_PREVIOUS'] ?? copyOfThis(folder), 'bin', 'kuorum.mjs');
    const cluster = await placeCluster(3);
    t.teardown(async () => {
      await cluster.destroy();
      rmSync(folder, { recursive: true });
    });
    const old = async (...args: string[]): Promise<void> => {
      const outcome = await execute(process.execPath, [previous, ...args, '--data-dir', cluster.dataDir], { env });
      if (outcome.code !== 0) throw new Error(outcome.stderr);
    };
    const file = join(folder, 'cluster.yaml');
    const timeouts = { heartbeat: '500ms', election: '5s', lease: '60s', nodeGracePeriod: '5m' };
    // the running node must see the new installation, even in a folder that nodes hide, such as /tmp
    const nodes = { count: 1, runtime: 'oci', readablePaths: [resolve('.')] };
    const schedulerConfig = join(folder, 'scheduler.json');
    const scheduler = { apiVersion: 'kubescheduler.config.k8s.io/v1', kind: 'KubeSchedulerConfiguration' };
    writeFileSync(schedulerConfig, JSON.stringify(scheduler));
    writeFileSync(file, JSON.stringify({ port: cluster.port, nodes, timeouts, schedulerConfig }));
    await old('up', '--detach', '--file', file);
    await cluster.kubectl(['create', 'deployment', 'web', '--image=kuorum.dev/hello']);
    await cluster.kubectl(['rollout', 'status', 'deployment/web']);
    const facts = 'jsonpath={range .items[*].status.containerStatuses[*]}{.containerID} {.restartCount} {.ready}{end}';
    const container = (): Promise<string> => cluster.kubectl(['get', 'pods', '-o', facts]);
    const before = await container();

    const status = await cluster.status();
    const follower = status.replicas.find(({ role }) => role === 'follower')?.name ?? '';
    await old('stop', follower);
    t.match(await cluster.tryRun('upgrade'), {
      code: 1,
      stderr: /Nothing was changed: .* would leave too few replicas running/,
    });
    await old('start', follower);
    writeFileSync(schedulerConfig, JSON.stringify({ ...scheduler, unknown: true }));
    t.match(await cluster.tryRun('upgrade'), { code: 1, stdout: /^$/, stderr: /scheduler\.json/ });
    writeFileSync(schedulerConfig, JSON.stringify(scheduler));

    const writer = countingWriter(cluster.kubeconfig, 'counter', 1000);
    t.teardown(() => Promise.allSettled([writer.stop()]));
    const leader = (await cluster.status()).replicas.find(({ role }) => role === 'leader')?.name;
    const first = startKuorum(['upgrade', '--data-dir', cluster.dataDir]);
    let printed = '';
    first.stdout!.on('data', (chunk: Buffer) => {
      printed += String(chunk);
      if (printed.includes('restarted') && !first.killed) first.kill('SIGINT');
    });
    t.strictSame(await once(first, 'close'), [130, null], 'Ctrl-C leaves no component down, so the upgrade can go on');
    const restarted = [...(printed + (await cluster.run('upgrade'))).matchAll(/(\S+) +restarted/g)].map(
      ([, name]) => name,
    );
    t.strictSame(restarted.slice(2), [leader, 'balancer', 'router', 'node-1']);
    await writer.stop();
    t.strictSame(await writer.faults(), []);
    const [pod = ''] = (await cluster.kubectl(['get', 'pods', '-o', 'jsonpath={.items[*].metadata.name}'])).split(' ');
    const answer = () => cluster.tryKubectl(['get', '--raw', `/api/v1/namespaces/default/pods/${pod}:8080/proxy/`]);
    await eventually('the pod answers', async () => (await answer()).stdout.startsWith('Hello'));
    t.equal(await container(), before);
    t.match(await cluster.run('upgrade'), /already runs this installation/);
  });
}
