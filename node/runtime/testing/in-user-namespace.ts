import { execFileSync, spawn } from 'node:child_process';
import { once } from 'node:events';
import { readlinkSync, writeFileSync } from 'node:fs';
import type { Test } from 'tap';
import { eventually } from '../../../testing/eventually.ts';

const marker = 'KUORUM_TEST_USERS';
/** the uid and gid of the unprivileged user that runs the test. Any non-root id works, even without an account */
const user = 100_000;

/**
 * The number of uids mapped in this process's user namespace. Undefined unless `inUserNamespace` started the process.
 */
export const usersHere = process.env[marker];

const asUser = ['setpriv', `--reuid=${user}`, `--regid=${user}`, '--clear-groups'];

/** Returns why an ordinary user cannot run this test, or undefined if there is no obstacle. */
export function userNamespaceMissing(): string | undefined {
  try {
    execFileSync(asUser[0] ?? '', [...asUser.slice(1), 'unshare', '--user', 'head', '-c1', process.argv[1] ?? ''], {
      stdio: 'ignore',
    });
    return undefined;
  } catch {
    return 'ordinary users cannot read this folder, or may not create user namespaces';
  }
}

/**
 * Runs this test file again, as root inside a user namespace that an ordinary user creates. `users` is the number of
 * uids and gids to map into the namespace.
 */
export async function inUserNamespace(t: Test, users: number): Promise<void> {
  // `exit $?` stops the shell from exec-ing the test, so that the shell stays PID 1 and reaps orphans
  const first = 'read -r _; exec sh -c \'ip link set lo up && mount -t proc proc /proc && "$@"; exit $?\' sh "$@"';
  const namespaces = ['--user', '--net', '--mount', '--pid', '--fork', '--kill-child', 'sh', '-c', first, 'sh'];
  const again = [process.execPath, ...process.execArgv, process.argv[1] ?? ''];
  const env = { ...process.env, PATH: `${process.env['PATH']}:/usr/sbin:/sbin`, HOME: '/tmp', [marker]: String(users) };
  const [program = '', ...args] = [...asUser, 'unshare', ...namespaces, ...again];
  const child = spawn(program, args, { env, stdio: ['pipe', 'pipe', 'inherit'] });
  let output = '';
  child.stdout.on('data', (text: Buffer) => (output += text.toString()));
  const own = readlinkSync('/proc/self/ns/user');
  await eventually('the namespace is there', () => readlinkSync(`/proc/${child.pid}/ns/user`) !== own);
  for (const kind of ['uid', 'gid']) writeFileSync(`/proc/${child.pid}/${kind}_map`, `0 ${user} ${users}`);
  child.stdin.end('\n');
  const [code] = (await once(child, 'close')) as [number | null];
  t.equal(code, 0, code === 0 ? 'the test file passes in the user namespace' : output);
}
