/** All components can be ready while the store refuses writes or holds objects that cannot be decrypted. */
import { writeFileSync } from 'node:fs';
import { join } from 'node:path';
import t from 'tap';
import { loadState } from '../../cluster/files.ts';
import { callMember } from '../../cluster/members/call-member.ts';
import { callEtcd } from '../../store/etcd/client/call-etcd.ts';
import { eventually } from '../../testing/eventually.ts';
import { execute, kuorumProgram, startCluster } from '../../testing/local-cluster.ts';

t.setTimeout(600_000); // only catches a hang; busy machines are slow

const folder = t.testdir();
const keys = join(folder, 'keys.json');
const cluster = await startCluster({ replicas: 1, nodes: 0 });
t.teardown(() => cluster.destroy());

const said = async (...words: string[]) => Object.values(await cluster.tryRun(...words)).join();
const untilSaid = (words: string[], pattern: RegExp) =>
  eventually(`${words[0]} says ${pattern}`, async () => pattern.test(await said(...words)), 60_000);

function writeKey(byte: number): void {
  const providers = [{ aesgcm: { keys: [{ name: 'k', secret: Buffer.alloc(32, byte).toString('base64') }] } }];
  const header = { apiVersion: 'apiserver.config.k8s.io/v1', kind: 'EncryptionConfiguration' };
  writeFileSync(
    keys,
    JSON.stringify({ ...header, resources: [{ resources: ['secrets', 'podtemplates'], providers }] }),
  );
}

async function restartWithKey(byte: number): Promise<string> {
  writeKey(byte);
  const file = join(folder, 'cluster.yaml');
  const flags = { 'kube-apiserver': { 'encryption-provider-config': keys } };
  writeFileSync(file, JSON.stringify({ port: cluster.port, replicas: 1, nodes: { count: 0 }, flags }));
  await cluster.run('down');
  return cluster.run('up', '--detach', '-f', file);
}

void t.test('up and why name a Secret whose encryption key has changed', async (t) => {
  t.notMatch(await restartWithKey(1), /Warning/);
  await cluster.kubectl(['create', 'secret', 'generic', 'lost']);
  const template = { spec: { containers: [{ name: 'c', image: 'i' }] } };
  const body = { metadata: { name: 'lost' }, template };
  await cluster.request('POST', '/api/v1/namespaces/default/podtemplates', { body });
  await restartWithKey(2);
  for (const words of [['up', '--detach'], ['why']])
    await untilSaid(words, /secrets\/default\/lost.*--encryption-provider-config/);
  t.match(await said('why'), /podtemplates cannot be listed[^]*\n2 problems\./);
});

void t.test('the history of a recording says that it lacks encrypted objects', async (t) => {
  const file = join(folder, 'recording.tgz');
  await cluster.run('record', file);
  const { command, args, env } = kuorumProgram(['replay', file, '--history', 'secret/lost']);
  t.match((await execute(command, args, { env })).stderr, /has no secret\/lost, unless it is encrypted/);
});

void t.test('no replica is added while the running one has other keys, and doctor names the edited file', async (t) => {
  writeKey(3);
  t.match(await said('scale', '--replicas', '3'), /the encryption keys have changed since/);
  t.equal(loadState(cluster.dataDir).config.replicas, 1);
  t.match(await said('doctor'), /keys\.json has changed since the start/);
});

void t.test('no command restarts one of several replicas with other keys', async (t) => {
  writeKey(2);
  await cluster.run('scale', '--replicas', '3');
  await cluster.run('stop', 'replica-3');
  writeKey(3);
  for (const words of ['start replica-3', 'up --detach', 'replace replica-3'])
    t.match(await said(...words.split(' ')), /the encryption keys have changed since replica-1 started/, words);
  writeKey(2);
  await cluster.run('start', 'replica-3');
});

void t.test('up reports an alarm of a running store', async () => {
  const layout = loadState(cluster.dataDir);
  const corrupt = { action: 1, memberID: 1n, alarm: 2 };
  await callMember(layout, layout.replicas[0]!, (client) => callEtcd(client, 'Maintenance/Alarm', corrupt, 60_000));
  await untilSaid(['up', '--detach'], /Warning: the replicas have different data, so all writes fail/);
});
