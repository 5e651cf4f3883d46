import { spawnSync } from 'node:child_process';
import { mkdtempSync, readdirSync, rmSync } from 'node:fs';
import { tmpdir } from 'node:os';
import { join } from 'node:path';
import { fileURLToPath } from 'node:url';

const root = fileURLToPath(new URL('..', import.meta.url));
const timeout = 120_000;

/**
 * Starts and stops a small cluster on loopback, so that its processes save V8's code cache (bin/run-bundle.cjs).
 * Failures are ignored: without the cache, later clusters just start more slowly. A rebuild removes the cache.
 */
export function rehearse() {
  const rehearsed = `.${process.versions.v8}.component-replica.cache`;
  if (readdirSync(join(root, 'dist')).some((name) => name.endsWith(rehearsed))) return;
  const home = mkdtempSync(join(tmpdir(), 'kuorum-rehearsal-'));
  // a minimal environment, so that the user's files and settings are not used
  const env = { PATH: process.env.PATH, HOME: home, KUORUM_REHEARSAL: '1' };
  const program = join(root, 'bin', 'run-bundle.cjs');
  const kuorum = (words) =>
    spawnSync(process.execPath, [program, ...words.split(' '), '--data-dir', join(home, 'cluster')], {
      cwd: home,
      env,
      timeout,
      stdio: 'ignore',
    });
  try {
    kuorum('up --detach --port 0 --replicas 1 --nodes 1 --runtime simulated');
    kuorum('status');
    kuorum('down');
    const library = JSON.stringify(join(root, 'dist', 'library.cjs'));
    const script = `require(${library}).startCluster().then((cluster) => cluster.stop())`;
    spawnSync(process.execPath, ['-e', script], { cwd: home, env, timeout, stdio: 'ignore' });
  } finally {
    rmSync(home, { recursive: true, force: true });
  }
}
