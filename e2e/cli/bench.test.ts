/**
 * `kuorum bench` with very short phases.
 * The figures depend on the machine, so the tests only check that they are present.
 */
import { spawn } from 'node:child_process';
import { once } from 'node:events';
import { readFileSync, readdirSync } from 'node:fs';
import { join } from 'node:path';
import { text } from 'node:stream/consumers';
import t from 'tap';
import type { Test } from 'tap';
import type { BenchResult } from '../../bench/report/bench-result.ts';
import { StoreProcesses } from '../../bench/targets/store-processes.ts';
import { createKubeClient } from '../../client/kube-client.ts';
import { loadKubeconfig } from '../../client/kubeconfig.ts';
import { namespaces } from '../../client/resources.ts';
import { startCluster } from '../../library/start-cluster.ts';
import type { RangeResponse } from '../../wire/proto/etcd-types.ts';
import { buildOnce, execute, kuorumProgram } from '../../testing/local-cluster.ts';
import { temporaryFolder } from '../../testing/temporary-folder.ts';

t.setTimeout(700_000); // only catches a hang; busy machines are slow

/** Runs the command with a folder of its own for temporary files. */
async function bench(t: Test, ...flags: string[]): Promise<{ result: BenchResult; folder: string }> {
  const folder = temporaryFolder(t);
  const { command, args, env } = kuorumProgram(['bench', '--once', '--duration=100ms', '-o', 'json', ...flags]);
  const options = { env: { ...env, TMPDIR: folder }, cwd: folder, timeoutMs: 600_000 };
  const { code, stdout, stderr } = await execute(command, args, options);
  t.equal(code, 0, 'it succeeds', { stderr });
  return { result: JSON.parse(stdout) as BenchResult, folder };
}

const measured = ({ measurements }: BenchResult): string[] =>
  measurements.filter(({ perSecond = 0 }) => perSecond > 0).map(({ workload }) => workload);
const warmStore = [
  'puts',
  'puts',
  'linearizable gets',
  'serializable gets',
  'transactions',
  'ranges of 100 keys',
  'watch events of 1,000 keys',
];

void t.test('a temporary store loses no writes when its leader is killed, and only the report remains', async (t) => {
  const { result, folder } = await bench(t, '--only=store', '--kill-leader', '--report=out');
  t.strictSame(measured(result), ['first 3,000 puts', ...warmStore]);
  t.strictSame(
    result.failovers.map(({ lost, acknowledged }) => [lost, acknowledged > 0]),
    [[0, true]],
  );
  t.strictSame(readdirSync(folder), ['out']);
  t.equal(readFileSync(join(folder, 'out', 'report.html'), 'utf8').match(/<svg /g)?.length, 4);
});

void t.test('an interrupted run prints the measurements so far', async (t) => {
  const { command, args, env } = kuorumProgram(['bench', '--once', '--duration=100ms', '--replicas=1', '-o', 'json']);
  const child = spawn(command, args, { env: { ...process.env, ...env } });
  child.stderr.on('data', (line: Buffer) => line.includes('[ 1/') && child.kill('SIGINT'));
  const [stdout, [code]] = await Promise.all([text(child.stdout), once(child, 'close')]);
  const { measurements, notes } = JSON.parse(stdout) as BenchResult;
  t.equal(code, 130);
  t.ok(measurements[0]!.latencyCalls! > 0);
  t.match(notes.at(-1), /^The run was interrupted/);
});

void t.test('a benchmark of an existing store and cluster removes only its own data', async (t) => {
  buildOnce();
  const store = await StoreProcesses.start('kuorum', 1, { hasTls: true });
  t.teardown(() => store.stop());
  const cluster = await startCluster();
  t.teardown(() => cluster.stop());
  const api = createKubeClient(loadKubeconfig(cluster.kubeconfig));
  t.teardown(() => api.close());
  const { client, clientUrl } = store.members[0]!;
  await client.put({ key: Buffer.from('/kuorum-bench/mine') });
  const tls = Object.entries({ cacert: 'trusted-ca-file', cert: 'cert-file', key: 'key-file' }).map(
    ([flag, file]) => `--${flag}=${join(store.folder, file)}`,
  );
  const { result } = await bench(t, `--endpoints=${clientUrl}`, ...tls, `--kubeconfig=${cluster.kubeconfig}`);
  t.strictSame(measured(result), [...warmStore, 'creates', 'gets', 'lists of 500 objects', 'pod starts']);
  t.type(result.measurements[0]?.cpuUs, 'number', "the store's CPU time is from its metrics");
  const { kvs } = await client.call<RangeResponse>('KV/Range', { key: Buffer.of(0), rangeEnd: Buffer.of(0) });
  t.strictSame(
    kvs.map(({ key }) => Buffer.from(key).toString()),
    ['/kuorum-bench/mine'],
  );
  const { items } = await api.resource(namespaces).list();
  t.notMatch(items.map(({ metadata }) => metadata?.name).join(), /bench/);
});
