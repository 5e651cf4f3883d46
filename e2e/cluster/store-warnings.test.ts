/** All components can be ready while the store refuses writes or holds objects that cannot be decrypted. */
import { writeFileSync } from 'node:fs';
import { join } from 'node:path';
import t from 'tap';
import { loadState } from '../../cluster/files.ts';
import { callMember } from '../../cluster/members/call-member.ts';
import { callEtcd } from '../../store/etcd/client/call-etcd.ts';
import { eventually } from '../../testing/eventually.ts';
import { startCluster } from '../../testing/local-cluster.ts';

t.setTimeout(600_000); // only catches a hang; busy machines are slow

const folder = t.testdir();
const keys = join(folder, 'keys.json');
const cluster = await startCluster({ replicas: 1, nodes: 0 });
t.teardown(() => cluster.destroy());

const said = async (...words: string[]) => Object.values(await cluster.tryRun(...words)).join();
const untilSaid = (words: string[], pattern: RegExp) =>
  eventually(`${words[0]} says ${pattern}`, async () => pattern.test(await said(...words)), 60_000);

async function restartWithKey(byte: number): Promise<string> {
  const providers = [{ aesgcm: { keys: [{ name: 'k', secret: Buffer.alloc(32, byte).toString('base64') }] } }];
  const header = { apiVersion: 'apiserver.config.k8s.io/v1', kind: 'EncryptionConfiguration' };
  writeFileSync(keys, JSON.stringify({ ...header, resources: [{ resources: ['secrets'], providers }] }));
  const file = join(folder, 'cluster.yaml');
  const flags = { 'kube-apiserver': { 'encryption-provider-config': keys } };
  writeFileSync(file, JSON.stringify({ port: cluster.port, replicas: 1, nodes: { count: 0 }, flags }));
  await cluster.run('down');
  return cluster.run('up', '--detach', '-f', file);
}

void t.test('up and why name a Secret whose encryption key has changed', async (t) => {
  t.notMatch(await restartWithKey(1), /Warning/);
  await cluster.kubectl(['create', 'secret', 'generic', 'lost']);
  await restartWithKey(2);
  for (const words of [['up', '--detach'], ['why']])
    await untilSaid(words, /secrets\/default\/lost.*--encryption-provider-config/);
});

void t.test('up reports an alarm of a running store', async () => {
  const layout = loadState(cluster.dataDir);
  const corrupt = { action: 1, memberID: 1n, alarm: 2 };
  await callMember(layout, layout.replicas[0]!, (client) => callEtcd(client, 'Maintenance/Alarm', corrupt, 60_000));
  await untilSaid(['up', '--detach'], /Warning: the replicas have different data, so all writes fail/);
});
