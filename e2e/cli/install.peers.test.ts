/**
 * Installs the package as users do: from a file, with npx and from a Git URL. The user is not root, and cannot write to
 * npm's default cache.
 */
import { chmodSync, copyFileSync, mkdirSync, mkdtempSync, rmSync } from 'node:fs';
import { tmpdir } from 'node:os';
import { basename, join } from 'node:path';
import t from 'tap';
import type { Test } from 'tap';
import { execute } from '../../testing/local-cluster.ts';
import { mustRun, packInto } from '../testing/packed.ts';
import { skipUnlessInstalled } from '../../testing/peers.ts';

t.setTimeout(3_600_000); // npm downloads all build dependencies; busy machines are slow

const nobody = '65534';
const isRoot = process.getuid?.() === 0;
const skip = skipUnlessInstalled('npm', 'git', 'kubectl', ...(isRoot ? ['setpriv', 'unshare', 'ip'] : []));

/** The environment without the variables that npm and Kuorum's test runner set, which a user would not have. */
const usual = Object.entries(process.env).filter(([name]) => !/^(npm_|KUORUM_|NODE_OPTIONS|TMPDIR)/i.test(name));

/** The home directory of a non-root user. Its npm cache belongs to root, as happens after `sudo npm`. */
class Home {
  readonly path = mkdtempSync(join(tmpdir(), 'kuorum-install-'));
  readonly #t: Test;

  constructor(t: Test) {
    this.#t = t;
    t.teardown(() => rmSync(this.path, { recursive: true, force: true }));
    for (const name of ['.npm', 'work']) mkdirSync(join(this.path, name));
    chmodSync(join(this.path, '.npm'), 0o555);
  }

  /** Makes the user the owner of the files that root created. */
  async own(...names: string[]): Promise<void> {
    if (isRoot) await mustRun('chown', '-R', `${nobody}:${nobody}`, this.path, ...names);
    if (isRoot) await mustRun('chown', 'root', join(this.path, '.npm'));
  }

  /** Runs a shell command in `folder` as the user. Asserts that it succeeds and prints no warnings. */
  async run(folder: string, line: string, first: readonly string[] = []): Promise<string> {
    const variables = { ...Object.fromEntries(usual), HOME: this.path, npm_config_update_notifier: 'false' };
    const environment = Object.entries(variables).map(([name, value]) => `${name}=${value}`);
    const user = isRoot ? ['setpriv', `--reuid=${nobody}`, `--regid=${nobody}`, '--clear-groups'] : [];
    const script = `cd '${join(this.path, folder)}' && ${line}`;
    const [program, ...args] = [...first, ...user, 'env', '-i', ...environment, 'sh', '-c', script];
    const { code, stdout, stderr } = await execute(program, args, { timeoutMs: 1_700_000 });
    this.#t.strictSame(
      { code, stderr: stderr.replaceAll(/^kuorum: Waiting for .*\n/gm, '') },
      { code: 0, stderr: '' },
      line,
    );
    return stdout;
  }

  /** Creates a Deployment with `kuorum run` in an empty folder. As root, it does so without network access. */
  async useCluster(program: string): Promise<void> {
    const ownNetwork = isRoot ? ['unshare', '--net', 'sh', '-c', 'ip link set lo up && exec "$@"', 'sh'] : [];
    const use =
      'kubectl create deployment web --image=web && kubectl wait --for=condition=Available deployment/web --timeout=300s';
    this.#t.match(await this.run('work', `${program} run -- sh -c '${use}'`, ownNetwork), /condition met/);
    this.#t.equal(await this.run('work', 'ls -A'), '', 'the folder is still empty');
  }
}

void t.test('a package file installs globally and runs with npx', { skip }, async (t) => {
  const home = new Home(t);
  const file = basename(await packInto(home.path));
  await home.own();
  await home.run('.', `npm install --global --cache own-cache --prefix installed ./${file}`);
  await home.run('.', 'chmod -R a-w installed');
  await home.useCluster(join(home.path, 'installed/bin/kuorum'));
  t.match(await home.run('.', `npx --yes --cache own-cache ./${file} --version`), /^kuorum \d/);
});

void t.test('npm install builds the package from a Git URL', { skip }, async (t) => {
  const home = new Home(t);
  const source = join(home.path, 'source');
  mkdirSync(source);
  const files = (await mustRun('git', 'ls-files', '-z')).split('\0').filter((file) => file !== '');
  for (const file of files) {
    mkdirSync(join(source, file, '..'), { recursive: true });
    copyFileSync(file, join(source, file));
  }
  await home.own();
  const commit = 'git -c user.name=test -c user.email=test@example.com commit -qm test';
  await home.run('source', `git init -q && git add -A && ${commit}`);
  await home.run('.', `npm install --allow-git=all --cache own-cache 'git+file://${source}'`);
  await home.useCluster(join(home.path, 'node_modules/.bin/kuorum'));
});
