import { once } from 'node:events';
import { existsSync, readFileSync, writeFileSync } from 'node:fs';
import { join } from 'node:path';
import t from 'tap';
import { eventually } from '../testing/eventually.ts';
import { kuorum, startCluster, startKuorum } from '../testing/local-cluster.ts';
import type { ChaosResult } from './report/run-result.ts';

t.setTimeout(700_000); // only catches a hang; busy machines are slow

void t.test('kuorum chaos kills and restarts a running cluster’s leader while a command runs', async (t) => {
  const cluster = await startCluster({ replicas: 1, nodes: 0 });
  t.teardown(() => cluster.destroy());
  const report = t.testdir();
  const flags = ['--data-dir', cluster.dataDir, '--scenario', 'kill-leader', '--report', report];
  const { code, stdout, stderr } = await kuorum(
    ['chaos', ...flags, '--', 'sh', '-c', 'echo "<$KUBECONFIG>"; exit 3'],
    400_000,
  );
  t.equal(code, 1, stdout + stderr);
  const { timeline, problems } = JSON.parse(readFileSync(join(report, 'report.json'), 'utf8')) as ChaosResult;
  const texts = (source: string): string[] =>
    timeline.filter((entry) => entry.source === source).map(({ text }) => text);
  const faultTexts = texts('fault').filter((text) => !text.includes('cut short'));
  t.strictSame(faultTexts, ['kill replica-1 (leader)', 'replica-1 is back']);
  t.strictSame(texts('command'), [`<${cluster.kubeconfig}>`]);
  t.strictSame(
    problems.filter((text) => !text.includes('nothing was tested')),
    ['sh ended with exit code 3'],
  );
  t.match(readFileSync(join(report, 'report.html'), 'utf8'), 'kubeconfig&gt;');
  t.ok(existsSync(join(report, 'recording.tgz')));
  t.equal((await cluster.status()).replicas[0]?.state, 'running');

  const long = [
    '--scenario',
    'calm',
    '--duration',
    '5s',
    '--',
    'sh',
    '-c',
    `until [ -e ${report}/end ]; do sleep 1; done`,
  ];
  const waiting = startKuorum(['chaos', '--data-dir', cluster.dataDir, ...long]);
  t.teardown(() => waiting.kill());
  const exited = once(waiting, 'close');
  let output = '';
  waiting.stdout?.on('data', (text) => (output += text));
  await eventually('it names the command', () => output.includes('no more faults; waiting for sh to exit'), 120_000);
  const second = await kuorum(['chaos', '--data-dir', cluster.dataDir, ...long.slice(0, -3), 'true'], 120_000);
  t.match(second.stderr, 'another chaos run');
  writeFileSync(join(report, 'end'), '');
  t.strictSame(await exited, [0, null]);
  t.notMatch(output, /recovers/, 'without a fault, no recovery was tried');

  const spec = {
    replicas: 0,
    selector: { matchLabels: { a: 'b' } },
    template: { metadata: { labels: { a: 'b' } }, spec: { containers: [{ name: 'a', image: 'a' }] } },
  };
  const zero = { apiVersion: 'apps/v1', kind: 'Deployment', metadata: { name: 'zero' }, spec };
  writeFileSync(join(report, 'zero.json'), JSON.stringify(zero));
  writeFileSync(
    join(report, 's.yaml'),
    'setup: [{apply: zero.json}]\nfaults: [pause]\nexpect: [{ready: deployment/zero}]',
  );
  const empty = await kuorum(['chaos', '--data-dir', cluster.dataDir, '--scenario', join(report, 's.yaml')], 400_000);
  t.match([empty.code, empty.stderr], [2, /s.yaml:3: deployment\/zero has 0 pods/]);

  const ended = await kuorum(['chaos', ...flags, '--', 'sh', '-c', 'kill $PPID; sleep 600'], 400_000);
  t.match([ended.code, ended.stdout], [2, /Interrupted after/]);
  t.hasStrict(JSON.parse(readFileSync(join(report, 'report.json'), 'utf8')), { isInterrupted: true });
  t.notOk(existsSync(join(report, 'recording.tgz')), 'the recording of the earlier run is gone');

  await kuorum(['pause', 'replica-1', '--data-dir', cluster.dataDir]);
  const refused = await kuorum(['chaos', ...flags]);
  t.match([refused.code, refused.stderr], [2, /cut off: .*replica-1.*\n.*kuorum down --data-dir/]);
});
