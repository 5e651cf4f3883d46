import { existsSync, readFileSync } from 'node:fs';
import { join } from 'node:path';
import t from 'tap';
import { eventually } from '../../testing/eventually.ts';
import { execute, kuorumProgram, startCluster } from '../../testing/local-cluster.ts';
import { freePort } from '../../testing/ports.ts';

t.setTimeout(600_000); // only catches a hang; busy machines are slow

void t.test('a cluster keeps its OTEL_ variables until it stops, and up --dry-run checks them', async (t) => {
  const cluster = await startCluster({ replicas: 1, nodes: 0 });
  t.teardown(() => cluster.destroy());
  const runWith = async (variables: Record<string, string>, ...words: string[]): Promise<string> => {
    const { command, args, env } = kuorumProgram([...words, '--data-dir', cluster.dataDir]);
    const { stdout, stderr } = await execute(command, args, { env: { ...env, ...variables } });
    return stdout + stderr;
  };
  const logOf = (name: string): string => {
    const path = join(cluster.dataDir, 'logs', `${name}.log`);
    return existsSync(path) ? readFileSync(path, 'utf8') : '';
  };
  const endpoint = { OTEL_EXPORTER_OTLP_ENDPOINT: `http://127.0.0.1:${await freePort()}` };
  const grpc = { ...endpoint, OTEL_EXPORTER_OTLP_PROTOCOL: 'grpc' };
  await cluster.run('down');
  t.match(await runWith(grpc, 'up', '--dry-run'), /Logs are not sent: OTEL_EXPORTER_OTLP_PROTOCOL is grpc/);
  t.match(await runWith(endpoint, 'up', '--detach'), /Logs go to/);

  await cluster.run('stop', 'replica-1');
  await cluster.run('start', 'replica-1');
  await cluster.kubectl(['create', 'configmap', 'after-restart']);
  await eventually('the audit log has the request', () => logOf('audit-replica-1').includes('after-restart'));
  await cluster.run('stop', 'front');
  t.match(await runWith(grpc, 'start', 'front'), /keeps its original OTEL_ variables/);
  await eventually('the new balancer sends logs', () => logOf('front').match(/sending logs by OTLP/g)?.length === 2);

  await cluster.run('down');
  t.notMatch(await cluster.run('up', '--detach'), /Logs go to/);
});
