/** Commands that need the API name the component that is down, and the command that brings it back. */
import { mkdtempSync, rmSync } from 'node:fs';
import { tmpdir } from 'node:os';
import { join } from 'node:path';
import t from 'tap';
import { eventually } from '../../testing/eventually.ts';
import { kuorum } from '../../testing/local-cluster.ts';

t.setTimeout(700_000); // only catches a hang; busy machines are slow

const skip = process.platform === 'win32' && 'needs SIGSTOP';

void t.test('commands say what to do while components are down', { skip }, async (t) => {
  const dataDir = mkdtempSync(join(tmpdir(), 'outage-'));
  const run = (...words: string[]) => kuorum([...words, '--data-dir', dataDir]);
  t.teardown(async () => {
    await run('down');
    rmSync(dataDir, { recursive: true, force: true });
  });
  t.hasStrict(await run('up', '--detach', '--port', '0', '--replicas', '3', '--nodes', '1', '--runtime', 'simulated'), {
    code: 0,
  });

  for (const [fault, repair] of [
    ['pause', 'resume'],
    ['kill', 'start'],
  ] as const) {
    await run(fault, 'balancer');
    const stderr = new RegExp(`the balancer is .* \`kuorum ${repair} balancer\``);
    t.match(await run('why'), { code: 2, stderr });
    t.match(await run('url', 'web'), { code: 1, stderr });
    t.hasStrict(await run(repair, 'balancer'), { code: 0 });
  }

  const [paused = ''] = (await run('pause', 'leader')).stdout.split(' ');
  t.match(await run('start', paused), { code: 1, stderr: /is paused; .*`kuorum resume replica-\d`/ });
  t.match(await run('resume', 'balancer'), { code: 0, stdout: /^balancer was not paused\nreplica-\d is paused/ });
  t.match(await run('resume', 'leader'), { code: 0, stdout: new RegExp(`^${paused} resumed`) });

  await eventually('the removal', async () => (await run('member', 'remove', 'replica-3')).code === 0);
  for (const command of ['status', 'doctor']) {
    const { stdout } = await run(command);
    t.match(stdout, /kuorum member add replica-3/, command);
    t.notMatch(stdout, /kuorum start/, command);
  }
  t.match((await run('status', '-o', 'json')).stdout, /"name": "replica-3",[^}]*"isRemoved": true/);
  for (const command of ['why', 'upgrade']) t.notMatch((await run(command)).stdout, /replica-3/, command);
  t.hasStrict(await run('member', 'add', 'replica-3'), { code: 0 });

  await run('pause', 'replica-2');
  t.match(await run('member', 'remove', 'replica-3'), {
    code: 1,
    stderr: /majority\. replica-2 is paused; .*`kuorum resume replica-2`\n$/,
  });

  await run('kill', 'replica-1');
  t.match(await run('why'), {
    code: 2,
    stderr: /too few replicas are running\n.*`kuorum start replica-1`.*\n.*`kuorum resume replica-2`/,
  });
  const examined = await run('doctor');
  t.match(examined, { code: 1, stdout: /✗ processes +only 1 of 3 replicas are running/ });
  t.ok(examined.stdout.includes(`Add --data-dir ${dataDir} to the kuorum commands above`));
  t.match(await run('url', 'web'), { code: 1, stderr: /only 1 of 3 replicas are running.*`kuorum resume replica-2`/ });

  await run('kill', 'node-1');
  t.match(await run('start', 'node-1'), {
    code: 0,
    stdout: /^node-1 started, but cannot become ready yet: only 1 of 3/,
  });

  await run('down');
  t.match(await run('why'), { code: 2, stderr: /replica-1 does not run\. Run `kuorum up`/ });
  t.match(await run('url', 'web'), { code: 1, stderr: /the cluster is not running.*`kuorum up`/ });
});
