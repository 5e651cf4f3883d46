/**
 * Runs controller-runtime's unmodified envtest as an operator's tests would, with Kuorum as kube-apiserver and etcd.
 */
import { mkdtempSync, readdirSync, rmSync } from 'node:fs';
import { tmpdir } from 'node:os';
import { join } from 'node:path';
import { fileURLToPath } from 'node:url';
import t from 'tap';
import { execute } from '../../testing/local-cluster.ts';
import { skipUnlessInstalled } from '../../testing/peers.ts';

t.setTimeout(1_800_000); // the first run compiles client-go; busy machines are slow

const source = fileURLToPath(new URL('.', import.meta.url));
const kuorum = fileURLToPath(new URL('../../bin/kuorum.cjs', import.meta.url));
const timeoutMs = 1_700_000;

void t.test("an operator's tests run on Kuorum", { skip: skipUnlessInstalled('go', 'kubectl') }, async (t) => {
  const folder = mkdtempSync(join(tmpdir(), 'kuorum-envtest-'));
  t.teardown(() => rmSync(folder, { recursive: true, force: true }));
  const program = join(folder, 'operator.test');
  const built = await execute('go', ['-C', source, 'test', '-c', '-o', program, '.'], { timeoutMs });
  t.equal(built.code, 0, built.stderr);
  const assets = await execute(process.execPath, [kuorum, 'envtest'], { timeoutMs });

  const own = mkdtempSync(join(folder, 'tmp-'));
  const env = { KUBEBUILDER_ASSETS: assets.stdout.trim(), TMPDIR: own, KUBEBUILDER_CONTROLPLANE_START_TIMEOUT: '5m' };
  const { stdout, stderr } = await execute(program, ['-test.v'], { cwd: source, env, timeoutMs });
  const outcomes = stdout.match(/^--- (PASS|FAIL): \w+/gm);
  const passed = ['--- PASS: TestOperator', '--- PASS: TestUsers', '--- PASS: TestSideBySide'];
  if (!t.strictSame(outcomes, passed)) t.comment(`${stdout}\n${stderr}`);

  t.strictSame(readdirSync(own), [], 'no folder is left');
  t.notOk((await execute('ps', ['-eo', 'args'], { timeoutMs })).stdout.includes(own), 'no process is left');
});
