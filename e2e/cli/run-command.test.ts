import { spawn } from 'node:child_process';
import { once } from 'node:events';
import {
  existsSync,
  mkdirSync,
  mkdtempSync,
  readFileSync,
  readdirSync,
  rmSync,
  statSync,
  writeFileSync,
} from 'node:fs';
import { createServer, type AddressInfo } from 'node:net';
import { tmpdir } from 'node:os';
import { dirname, join } from 'node:path';
import t from 'tap';
import { isReady } from '../../api/meta/conditions.ts';
import { socketPathBytesMax } from '../../base/net/socket-path.ts';
import { createKubeClient } from '../../client/kube-client.ts';
import { loadKubeconfig } from '../../client/kubeconfig.ts';
import { configMaps, nodes } from '../../client/resources.ts';
import { execute, kuorumProgram } from '../../testing/local-cluster.ts';

t.setTimeout(700_000); // only catches a hang; busy machines are slow

const manifest = `
apiVersion: v1
kind: ConfigMap
metadata:
  name: hello
  namespace: shop
data:
  greeting: good day
---
apiVersion: v1
kind: Namespace
metadata:
  name: shop
---
apiVersion: v1
kind: Pod
metadata: { name: web, namespace: default }
spec: { nodeName: node-1, containers: [{ name: web, image: nginx }] }
---
apiVersion: apiextensions.k8s.io/v1
kind: CustomResourceDefinition
metadata: { name: books.example.com }
spec:
  group: example.com
  scope: Namespaced
  names: { plural: books, singular: book, kind: Book }
  conversion:
    strategy: Webhook
    webhook: { conversionReviewVersions: [v1], clientConfig: { service: { namespace: shop, name: converter } } }
  versions:
    - { name: v2, served: true, storage: false, schema: { openAPIV3Schema: &any { type: object, x-kubernetes-preserve-unknown-fields: true } } }
    - { name: v1, served: true, storage: true, schema: { openAPIV3Schema: *any } }
---
apiVersion: example.com/v1
kind: Book
metadata: { name: one, namespace: shop }
pages: 7
`;

void t.test('kuorum run gives a command a cluster of its own', async (t) => {
  // Keep the path short. If a socket's path in the cluster's folder is too long, Kuorum uses a `kuorum-*.sock` file
  // outside that folder instead, which `folders()` could mistake for a leftover folder.
  const temporary = mkdtempSync(join(tmpdir(), 'run-'));
  t.teardown(() => rmSync(temporary, { recursive: true, force: true }));
  const folders = (): string[] => readdirSync(temporary).filter((name) => name.startsWith('kuorum-'));
  writeFileSync(join(temporary, 'shop.yaml'), manifest);
  const shell = ['run', '--apply', join(temporary, 'shop.yaml'), '--', 'sh', '-c'];

  await t.test('the command can use the cluster, and the cluster ends with it', async (t) => {
    const { command, args, env } = kuorumProgram([...shell, 'echo "$KUBECONFIG"; exec sleep 1000']);
    const run = spawn(command, args, {
      env: { ...process.env, ...env, TMPDIR: temporary },
      stdio: ['pipe', 'pipe', 'inherit'],
    });
    t.teardown(() => run.kill('SIGTERM'));
    const [line] = (await once(run.stdout, 'data')) as [Buffer];
    const kubeconfig = line.toString().trim();
    const client = createKubeClient(loadKubeconfig(kubeconfig));
    t.strictSame((await client.resource(nodes).list()).items.map(isReady), [true], 'the node is ready');
    t.strictSame((await client.resource(configMaps).get('hello', 'shop')).data, { greeting: 'good day' });
    await client.close();
    run.kill('SIGTERM');
    t.strictSame(await once(run, 'exit'), [143, null]);
    t.notOk(existsSync(dirname(kubeconfig)));
    t.strictSame(folders(), []);
  });

  await t.test('kuorum run exits with the code of its command, even if its stderr is closed', async (t) => {
    const file = join(t.testdir(), 'x.tgz');
    const { command, args, env } = kuorumProgram(['run', '--record', file, '--', 'sh', '-c', 'exit 3']);
    const run = spawn(command, args, { env: { ...process.env, ...env, TMPDIR: temporary } });
    run.stderr.destroy();
    t.strictSame(await once(run, 'exit'), [3, null]);
    t.ok(existsSync(file));
    t.strictSame(folders(), []);
  });

  await t.test('a failed run keeps the recording of a run that failed meanwhile', async (t) => {
    const folder = t.testdir();
    const file = join(folder, `kuorum-failed-run-${process.getuid!()}.tgz`);
    const { command, args, env } = kuorumProgram(['run', '--', 'sh', '-c', 'echo other > "$0"; exit 3', file]);
    const { stderr } = await execute(command, args, { env: { ...env, TMPDIR: folder } });
    t.match(stderr, /replay .*kuorum-failed-run-\d+-\d+\.tgz/);
    t.equal(readFileSync(file, 'utf8'), 'other\n');
  });

  await t.test('a mistake in --apply gets a message without a stack trace', async (t) => {
    const file = join(temporary, 'absent.yaml');
    const { command, args, env } = kuorumProgram(['run', '--apply', file, '--', 'true']);
    t.hasStrict(await execute(command, args, { env: { ...env, TMPDIR: temporary } }), {
      code: 1,
      stderr: `kuorum: ${file}: no such file or folder\n`,
    });
  });

  await t.test('--record creates missing folders, and refuses a bad path before the command runs', async (t) => {
    const dir = t.testdir();
    const runWith = (file: string): ReturnType<typeof execute> => {
      const { command, args, env } = kuorumProgram(['run', '--record', file, '--', 'sh', '-c', 'echo ran; exit 7']);
      return execute(command, args, { env: { ...env, TMPDIR: temporary } });
    };
    t.hasStrict(await runWith(dir), { code: 1, stdout: '' });
    const file = join(dir, 'missing', 'folder', 'x.tgz');
    t.hasStrict(await runWith(file), { code: 7 });
    t.ok(existsSync(file));
  });

  await t.test('a failed command leaves a recording, which `kuorum replay` serves as a cluster', async (t) => {
    const failing = kuorumProgram([...shell, 'cat; exit 7']);
    const result = await execute(failing.command, failing.args, {
      env: { ...failing.env, TMPDIR: temporary },
      input: 'text',
    });
    t.match(result, { code: 7, stdout: 'text' });
    const [name = '', ...more] = folders();
    t.strictSame(more, []);
    const file = join(temporary, name);
    t.match(result.stderr, ` replay ${file}\n`);
    t.equal(statSync(file).mode & 0o777, 0o600);

    const history = kuorumProgram(['replay', file, '--history', 'shop/configmap/hello']);
    const changes = await execute(history.command, history.args, { env: history.env });
    t.match(changes.stdout, /^\d\d:\d\d:\d\d +\d+ {2}ConfigMap shop\/hello created by kuorum\n$/);

    const mistakes = [
      ['--history', 'cm/hello', /has no cm\/hello\. Write the kind in full/],
      ['--at', '14:05', /Write a time with seconds/],
      ['--at', '2999-01-01T00:00:00Z', /is after the last change, at .* \(UTC\)/],
    ] as const;
    for (const [flag, value, advice] of mistakes) {
      const wrong = kuorumProgram(['replay', file, flag, value, '--', 'true']);
      t.match((await execute(wrong.command, wrong.args, { env: wrong.env })).stderr, advice);
    }

    const early = kuorumProgram(['replay', file, '--at', '5']);
    const opened = spawn(early.command, early.args, { env: { ...process.env, ...early.env } });
    t.teardown(() => opened.kill('SIGTERM'));
    t.match(String(await once(opened.stdout, 'data')), / as it was at revision 5, from a recording of /);
    opened.kill('SIGTERM');

    const other = createServer().listen(0, '127.0.0.1');
    t.teardown(() => other.close());
    await once(other, 'listening');
    const usedPort = String((other.address() as AddressInfo).port);
    for (const [port, stderr] of [
      ['70000', /^kuorum: --port must be .*\n$/],
      [usedPort, /^kuorum: in use by another program: .*`--port 0`.*\n$/],
    ] as const) {
      const refused = kuorumProgram(['replay', file, '--port', port, '--', 'true']);
      t.match(await execute(refused.command, refused.args, { env: refused.env }), { code: 1, stderr });
    }

    const { command, args, env } = kuorumProgram([
      'replay',
      file,
      '--',
      'sh',
      '-c',
      'echo "$KUBECONFIG"; exec sleep 1000',
    ]);
    const replay = spawn(command, args, {
      env: { ...process.env, ...env, TMPDIR: temporary },
      stdio: ['pipe', 'pipe', 'inherit'],
    });
    t.teardown(() => replay.kill('SIGTERM'));
    const [line] = (await once(replay.stdout, 'data')) as [Buffer];
    const client = createKubeClient(loadKubeconfig(line.toString().trim()));
    const maps = client.resource(configMaps);
    t.strictSame((await maps.get('hello', 'shop')).data, { greeting: 'good day' });
    t.hasStrict(await maps.patch('hello', 'merge', { data: { greeting: 'bye' } }, 'shop'), {
      data: { greeting: 'bye' },
    });
    t.match(await client.request('GET', '/apis/example.com/v1/namespaces/shop/books/one'), { pages: 7 });
    await t.rejects(client.request('GET', '/api/v1/namespaces/default/pods/web/log?previous=true'), {
      message: /the recording has no log of this container/,
    });
    const { versions } = await client.request<{ versions: unknown }>('GET', '/apis/example.com');
    t.strictSame(
      versions,
      [{ groupVersion: 'example.com/v1', version: 'v1' }],
      'without its conversion webhook, only the storage version is served',
    );
    await client.close();
    replay.kill('SIGTERM');
    t.strictSame(await once(replay, 'exit'), [143, null]);
    t.strictSame(folders(), [name], 'only the recording is left');
  });

  await t.test('KUBECONFIG is absolute in run and replay, even if TMPDIR is relative and deep', async (t) => {
    const top = mkdtempSync(join(temporary, 'top-'));
    const deep = 'x'.repeat(socketPathBytesMax);
    const cwd = join(top, deep);
    mkdirSync(join(cwd, 'rel'), { recursive: true });
    const script = ['--', 'sh', '-c', 'cd /; test -f "$KUBECONFIG" && exit 3'];
    for (const start of [
      ['run', '--record', 'x.tgz'],
      ['replay', 'x.tgz'],
    ]) {
      const { command, args, env } = kuorumProgram([...start, ...script]);
      t.hasStrict(await execute(command, args, { cwd, env: { ...env, TMPDIR: 'rel' } }), { code: 3 }, start[0]!);
    }
    t.strictSame(readdirSync(top), [deep], 'no socket is left at a truncated path');
  });

  await t.test('an unknown command gives the same exit code as in a shell', async (t) => {
    const { command, args, env } = kuorumProgram(['run', 'no-such-command']);
    const result = await execute(command, args, { env: { ...env, TMPDIR: temporary } });
    t.match(result, { code: 127, stderr: 'kuorum: no-such-command: command not found\n' });
  });
});
