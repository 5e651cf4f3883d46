/** Runs a few test cases of `kuorum shake`. shake.slow.test.ts runs all cases and tests more operators. */
import { cpSync, readFileSync } from 'node:fs';
import { join } from 'node:path';
import t from 'tap';
import { kuorum } from '../../testing/local-cluster.ts';
import { ownNetwork } from './testbed-pool.ts';
import { shakeOperator, testingFile } from './testing/shake-operator.ts';

t.setTimeout(900_000); // only catches a hang; busy machines are slow

void t.test('kuorum shake finds a bug caused by a crash between two writes, and keeps the recording', async (t) => {
  const folder = t.testdir();
  const flags = [
    '--settle',
    '1s',
    '--patience',
    '2s',
    '--jobs',
    '1',
    '--recordings',
    folder,
    '--junit',
    join(folder, 'shake.xml'),
  ];
  const operator = [process.execPath, testingFile('operator.mjs'), 'half-done'];
  const { code, stdout, stderr } = await kuorum(
    ['shake', '--steps', testingFile('create'), '--plan', 'crash', ...flags, '--', ...operator],
    400_000,
  );
  t.equal(code, 1, stdout + stderr);
  t.match(stdout, '✗ After a crash that follows the creation of Secret shop, ConfigMap shop is never created.');
  t.match(stdout, /Repeat: {2}npx kuorum shake --steps .* --plan crash:1:create:secrets\/default\/shop -- /);
  t.match(readFileSync(join(folder, 'shake.xml'), 'utf8'), 'tests="2" failures="1"');
  const history = await kuorum(
    ['replay', join(folder, 'crash-1-create-secrets-default-shop.tgz'), '--history'],
    200_000,
  );
  t.match(history.stdout, /Secret default\/shop created.* --- fault: crash at create secrets\/default\/shop\n/s);
});

void t.test('shake() finds a wrong deletion after a stale read, even if the end state is correct', async (t) => {
  const { findings } = await shakeOperator(t, 'time-travel', { plans: ['old-state:2:shops.example.test:1'] });
  const history = await kuorum(['replay', findings[0]!.recording, '--history'], 200_000);
  t.match(history.stdout, /PersistentVolumeClaim default\/shop-1 \w+ by the operator/);
  t.strictSame(
    findings.map(({ differences }) => differences),
    [['PersistentVolumeClaim shop-1 is deleted, although it is still needed']],
  );
});

void t.test('shake() refuses an operator that does nothing, since every case would pass', async (t) => {
  await t.rejects(shakeOperator(t, 'idle'), /the operator changes nothing in any step/);
});

void t.test('shake() refuses a step that deletes nothing', async (t) => {
  const steps = t.testdir({ '09-delete.yaml': '{apiVersion: v1, kind: Secret, metadata: {name: typo}}' });
  cpSync(testingFile('create'), steps, { recursive: true });
  await t.rejects(shakeOperator(t, 'half-done', { steps }), /09-delete.yaml fails\n {2}it deletes nothing/);
});

const asksInstall = `
{apiVersion: v1, kind: Service, metadata: {name: db}, spec: {ports: [{port: 8080}]}}
---
apiVersion: apps/v1
kind: Deployment
metadata: {name: shop-operator}
spec:
  selector: {matchLabels: {app: a}}
  template:
    metadata: {labels: {app: a}}
    spec: {containers: [{name: manager, image: a, env: [{name: SHOP_ANSWER, value: up}]}]}
`;

void t.test(
  'shake() passes env variables, stubs Services, warns of operator errors, and obeys the time limit',
  { skip: ownNetwork() === undefined && 'needs a network namespace' },
  async (t) => {
    const answers = 'ports: [{port: 8080, pod: db, path: /status, body: up}]';
    const steps = t.testdir({ '00-install.yaml': asksInstall, 'answers.yaml': answers });
    cpSync(testingFile('create'), steps, { recursive: true });
    const { notRun, plans, warnings } = await shakeOperator(t, 'asks', { steps, time: '1s' });
    t.equal(notRun, plans.length);
    t.match(warnings[0], 'requests of the operator fail:\n  list /api/v1/namespaces/default/widgets: 404');
    t.match(warnings[1], 'logs errors:\n  ERROR GET widgets');
    await t.rejects(
      shakeOperator(t, 'asks', { steps, env: { SHOP_ANSWER: 'other' } }),
      /the steps never reach their goal\n {2}Shop shop has status.conditions\[Ready\].status "False": "db says up"/,
    );
  },
);

void t.test('kuorum shake exits with 2 if it cannot run', async (t) => {
  const { code, stderr } = await kuorum(['shake', '--steps', 'no-such-folder', '--', 'true']);
  t.equal(code, 2);
  t.match(stderr, 'no-such-folder is not a folder');
  t.equal((await kuorum(['shake', '--', 'true'])).code, 2);
});
