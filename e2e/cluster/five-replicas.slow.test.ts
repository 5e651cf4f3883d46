import t from 'tap';
import { startCluster } from '../../testing/local-cluster.ts';
import { converged, faultLeader } from '../testing/outage.ts';
import { RestClient, type RestAnswer as Answer } from '../../client/rest-client.ts';
import { countingWriter } from '../testing/writers.ts';

t.setTimeout(700_000); // only catches a hang; busy machines are slow
const path = '/api/v1/namespaces/default/configmaps';

/** much longer than the servers' own quorum timeout, because busy machines are slow */
const timeoutMs = 60_000;

/** Retries a request, because the connection to a replica that was just killed may break during the first attempt. */
async function answered(ask: () => Promise<Answer>): Promise<Answer> {
  for (let attempt = 1; ; attempt++) {
    try {
      return await ask();
    } catch (error) {
      if (attempt === 10) throw error;
    }
  }
}
const configMap = (name: string): object => ({ apiVersion: 'v1', kind: 'ConfigMap', metadata: { name } });

void t.test('five replicas tolerate two failures, and lose no data after a third', async (t) => {
  const cluster = await startCluster({ replicas: 5, nodes: 0 });
  t.teardown(() => cluster.destroy());
  const counting = countingWriter(cluster.kubeconfig, 'counter');
  t.teardown(() => Promise.allSettled([counting.stop()]));
  const rest = RestClient.of(cluster.kubeconfig, { connections: 1 });
  t.teardown(() => rest.close());
  const running = async (): Promise<string[]> =>
    (await cluster.status()).replicas.filter((replica) => replica.state === 'running').map((replica) => replica.name);

  await t.test('writes continue after two replicas, including the leader, are killed at once', async (t) => {
    const { replicas } = await cluster.until('all are healthy', converged);
    const follower = replicas.find((replica) => replica.role === 'follower');
    process.kill(follower!.pid!, 'SIGKILL');
    const outage = await faultLeader(cluster, 'kill', [counting]);
    t.comment(`kill of ${follower?.name} and ${outage.replica}: ${Math.round(outage.outagesMs[0] ?? NaN)} ms`);
    t.equal((await running()).length, 3);
  });

  await t.test(
    'after a third replica is killed, writes and reads fail clearly instead of hanging or returning stale data',
    async (t) => {
      await counting.stop();
      const [third = ''] = await running();
      await cluster.run('kill', third);
      const startedMs = performance.now();
      const write = await answered(() =>
        rest.request('POST', path, { body: configMap('without-a-quorum'), timeoutMs }),
      );
      t.ok(write.status >= 500, `the write is refused: ${write.status} ${String(write.json['message'])}`);
      t.equal(write.json['kind'], 'Status');
      const read = await answered(() => rest.request('GET', `${path}/counter`, { timeoutMs }));
      t.ok(read.status >= 500, `the read is refused: ${read.status} ${String(read.json['message'])}`);
      t.equal(read.json['kind'], 'Status');
      t.comment(`refused after ${Math.round(performance.now() - startedMs)} ms`);
      await cluster.until(
        'no replica says that it is healthy',
        ({ replicas }) => !replicas.some((replica) => replica.health === 'healthy'),
      );
    },
  );

  await t.test('after a restart all acknowledged writes are there', async (t) => {
    await cluster.run('up', '--detach');
    await cluster.until('the replicas have converged', converged);
    t.strictSame(await counting.faults(), []);
    const after = await answered(() => rest.request('POST', path, { body: configMap('with-a-quorum') }));
    t.ok([201, 409].includes(after.status), 'a write succeeds (409 if an earlier attempt already did)', { after });
    await cluster.until('the replicas have converged', converged);
  });
});
