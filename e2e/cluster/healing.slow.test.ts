import { readFileSync, readdirSync, rmSync, writeFileSync } from 'node:fs';
import { join } from 'node:path';
import t from 'tap';
import type { ClusterStatus } from '../../cluster/cluster.ts';
import { startCluster } from '../../testing/local-cluster.ts';
import { converged } from '../testing/outage.ts';

t.setTimeout(900_000); // only catches a hang; busy machines are slow

const cluster = await startCluster({ replicas: 5, nodes: 0 });
t.teardown(() => cluster.destroy());
await cluster.kubectl(['create', 'configmap', 'kept']);

function flipBit(replica: string): void {
  const folder = join(cluster.dataDir, replica, 'raft', 'wal');
  const file = join(folder, readdirSync(folder).sort()[0]!);
  const bytes = readFileSync(file);
  bytes[100] = bytes[100]! ^ 1;
  writeFileSync(file, bytes);
}

const healings = ({ replicas }: ClusterStatus): string =>
  replicas.map(({ healing }) => healing?.state ?? '-').join(' ');
const setAside = (): string[] =>
  readdirSync(cluster.dataDir).flatMap((name) => /^(.*)\.damaged-/.exec(name)?.[1] ?? []);

void t.test('`up` heals two damaged replicas out of five by replacing their members', async (t) => {
  await cluster.run('down');
  flipBit('replica-1');
  rmSync(join(cluster.dataDir, 'replica-4', 'raft'), { recursive: true });
  await cluster.run('up', '--detach');
  t.equal(healings(await cluster.until('the replicas have converged', converged)), 'healed - - healed -');
  t.equal((await cluster.run('member', 'list')).match(/voter/g)?.length, 5);
  t.strictSame(setAside(), ['replica-1', 'replica-4']);
});

void t.test('the balancer heals a damaged replica once the other replicas are running', async (t) => {
  for (const name of ['replica-1', 'replica-2', 'replica-3']) await cluster.run('stop', name);
  flipBit('replica-1');
  t.match(await cluster.tryRun('start', 'replica-1'), { code: 1, stderr: /replica-1 cannot heal yet: / });
  await cluster.run('start', 'replica-2');
  t.match(await cluster.tryRun('start', 'replica-1'), { code: 1, stderr: /no new member without replica-3/ });
  t.equal(healings(await cluster.status()), 'waiting - - healed -');
  await cluster.run('start', 'replica-3');
  await cluster.until('it has healed', (status) => healings(status) === 'healed - - healed -' && converged(status));
  t.strictSame(setAside(), ['replica-1', 'replica-4'], 'only a replica’s latest damaged copy is kept');
  t.match(await cluster.kubectl(['get', 'configmap', 'kept']), /kept/);
});

void t.test('nothing heals if a majority is damaged', async (t) => {
  await cluster.run('down');
  for (const name of ['replica-2', 'replica-3', 'replica-5']) flipBit(name);
  t.match(await cluster.tryRun('up', '--detach'), { code: 1, stderr: /is corrupt at byte/ });
  t.strictSame(setAside(), ['replica-1', 'replica-4']);
});
