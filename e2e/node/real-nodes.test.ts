import { existsSync, readFileSync, readdirSync, readlinkSync } from 'node:fs';
import { chmod, chown, mkdir, mkdtemp, rm } from 'node:fs/promises';
import { tmpdir } from 'node:os';
import { join } from 'node:path';
import t from 'tap';
import type { Test } from 'tap';
import type { Pod } from '../../api/types/core-v1.ts';
import type { ClusterStatus, ProcessStatus } from '../../cluster/cluster.ts';
import { socketPathBytesMax } from '../../base/net/socket-path.ts';
import { createKubeClient } from '../../client/kube-client.ts';
import { loadKubeconfig } from '../../client/kubeconfig.ts';
import { pods } from '../../client/resources.ts';
import { eventually } from '../../testing/eventually.ts';
import { subordinateIds } from '../../node/namespaces/subordinate-ids.ts';
import { busyboxImage } from '../../node/images/testing/busybox-image.ts';
import { named, pointerTo, writeLayout } from '../../node/images/testing/images.ts';
import { ociMissing } from '../../node/runtime/testing/busybox.ts';
import { execute, kuorumProgram } from '../../testing/local-cluster.ts';
import { findPeer, skipUnlessInstalled } from '../../testing/peers.ts';
import { freePortBlock } from '../../testing/ports.ts';

t.setTimeout(700_000); // only catches a hang; busy machines are slow

interface User {
  readonly uid: number;
  readonly gid: number;
  readonly home: string;
}

/** A user of this machine with subordinate ids for containers. */
function ordinaryUser(): User | undefined {
  const ids = existsSync('/etc/subuid') ? readFileSync('/etc/subuid', 'utf8') : '';
  for (const line of readFileSync('/etc/passwd', 'utf8').split('\n')) {
    const [name = '', , uid = '', gid = '', , home = ''] = line.split(':');
    if (Number(uid) > 0 && subordinateIds(ids, [name, uid]) !== undefined) {
      return { uid: Number(uid), gid: Number(gid), home };
    }
  }
  return undefined;
}

const image = 'kuorum.test/busybox:1';
/** A container script. It creates a file that other users cannot delete, and runs a process with unique arguments. */
const program = (seconds: number): string =>
  `echo started; mkdir /v/own; chmod 700 /v/own; touch /v/own/file; trap 'exit 0' TERM; sleep ${seconds} & wait`;

const podWith = (seconds: number): Pod => ({
  metadata: { name: 'app' },
  spec: {
    volumes: [{ name: 'v', emptyDir: {} }],
    securityContext: { runAsUser: 1000, fsGroup: 2000 },
    containers: [
      { name: 'c', image, command: ['sh', '-c', program(seconds)], volumeMounts: [{ name: 'v', mountPath: '/v' }] },
    ],
  },
});

const textOf = (read: () => string): string => {
  try {
    return read();
  } catch {
    return ''; // the process exited meanwhile
  }
};

/** Returns the processes whose command line contains `text` or whose working directory begins with it. */
const processesWith = (text: string): { readonly pid: string; readonly state: string }[] =>
  readdirSync('/proc')
    .filter((name) => /^\d+$/.test(name) && name !== String(process.pid))
    .flatMap((pid) => {
      const words = textOf(() => readFileSync(`/proc/${pid}/cmdline`, 'utf8')).replaceAll('\0', ' ');
      const folder = textOf(() => readlinkSync(`/proc/${pid}/cwd`));
      if (!words.includes(text) && !folder.startsWith(text)) return [];
      return [
        { pid, state: /^State:\s+(\S)/m.exec(textOf(() => readFileSync(`/proc/${pid}/status`, 'utf8')))?.[1] ?? '' },
      ];
    });

async function lifeAndDeath(t: Test, user: User | undefined): Promise<void> {
  const folder = await mkdtemp(join(tmpdir(), 'kuorum-real-'));
  t.teardown(() => rm(folder, { recursive: true, force: true }));
  await chmod(folder, 0o755);
  const busybox = await busyboxImage();
  await writeLayout(join(folder, 'layout'), [pointerTo(busybox, named(image))], [busybox]);
  if (user !== undefined) await chown(folder, user.uid, user.gid);
  const dataDir = join(folder, 'd'.repeat(socketPathBytesMax)); // too long for the path of a socket
  const kuorum = async (...words: string[]): Promise<string> => {
    const { command, args, env } = kuorumProgram(words);
    const as = user && ['setpriv', `--reuid=${user.uid}`, `--regid=${user.gid}`, '--clear-groups'];
    const [first = '', ...more] = [...(as ?? []), command, ...args];
    const images = { KUORUM_IMAGES: join(folder, 'images'), ...(user && { HOME: user.home }) };
    const { code, stdout, stderr } = await execute(first, more, { env: { ...env, ...images } });
    if (code !== 0) throw new Error(`kuorum ${words.join(' ')}: ${stderr}${stdout}`);
    return stdout;
  };
  const at = ['--data-dir', dataDir];
  t.teardown(() => (existsSync(dataDir) ? kuorum('reset', ...at) : undefined));

  await kuorum('image', 'load', join(folder, 'layout'));
  const port = await freePortBlock(1);
  const size = ['--replicas', '1', '--nodes', '1', '--port', `${port}`, '--runtime', 'oci'];
  await kuorum('up', '--detach', ...size, ...at);
  const client = createKubeClient({ ...loadKubeconfig(join(dataDir, 'kubeconfig')), userAgent: 'test' });
  t.teardown(() => client.close());
  const seconds = 1_000_000 + process.pid + (user === undefined ? 0 : 5_000_000);
  await client.resource(pods).create(podWith(seconds), 'default');
  const container = async () => (await client.resource(pods).get('app', 'default')).status?.containerStatuses?.[0];
  const runs = async (restarts: number): Promise<boolean> => {
    const { state, restartCount } = (await container().catch(() => undefined)) ?? {};
    return state?.running !== undefined && restartCount === restarts;
  };
  const sleeper = () => processesWith(`sleep ${seconds} `);
  const one = () =>
    sleeper().find(({ pid }) => !textOf(() => readFileSync(`/proc/${pid}/cmdline`, 'utf8')).startsWith('sh'));
  await eventually('the container runs', () => runs(0));
  await eventually('its program runs', () => one() !== undefined);
  const { pid } = one()!;

  const kubectl = findPeer('kubectl');
  await t.test(
    'a replay has the logs of running and deleted pods',
    { skip: kubectl === undefined && 'needs kubectl' },
    async (t) => {
      const recording = join(folder, 'recording.tgz');
      const containers = [{ name: 'c', image, command: ['echo', 'fatal'] }];
      await client
        .resource(pods)
        .create({ metadata: { name: 'gone' }, spec: { restartPolicy: 'Never', containers } }, 'default');
      await eventually(
        'it ends',
        async () => (await client.resource(pods).get('gone', 'default')).status?.phase === 'Succeeded',
      );
      await client.resource(pods).delete('gone', 'default');
      const deleted = () => client.request<{ items: unknown[] }>('GET', '/api/v1/nodes/node-1/proxy/deletedPods');
      await eventually('its node keeps the log', async () => (await deleted()).items.length > 0);
      await kuorum('record', recording, ...at);
      t.match(await kuorum('replay', recording, '--', kubectl!, 'logs', 'app'), /^started$/m);
      const { command, args } = kuorumProgram(['logs', 'pod/gone', '-o', 'raw']);
      t.equal(await kuorum('replay', recording, '--', command, ...args), 'fatal\n');
    },
  );

  await kuorum('pause', 'node-1', ...at);
  t.equal(one()?.state, 'T', 'pausing a node also pauses its containers');
  await kuorum('resume', 'node-1', ...at);
  t.not(one()?.state, 'T');

  await kuorum('pause', 'node-1', ...at);
  t.match(
    await kuorum('kill', '--kubelet-only', 'node-1', ...at),
    /^kubelet of node-1 killed[^]*`kuorum start node-1`/,
  );
  t.match(one(), { pid, state: /^[RS]$/ }, 'containers outlive the kubelet, and its pause');
  await mkdir(join(dataDir, 'node-1/volumes/pvc-1'), { recursive: true });
  if (user !== undefined)
    for (const path of ['', 'pvc-1']) await chown(join(dataDir, 'node-1/volumes', path), user.uid, user.gid);
  await kuorum('start', 'node-1', ...at);
  t.ok(existsSync(join(dataDir, 'node-volumes/pvc-1')), 'a volume of version 0.1.0 moves to where containers see it');
  t.ok(await client.request('GET', '/api/v1/nodes/node-1/proxy/configz'), '`kuorum start` waits for the kubelet');
  t.equal(one()?.pid, pid, 'the restarted kubelet adopts the running containers');
  t.equal((await container())?.restartCount, 0);

  const boundary = async (): Promise<ProcessStatus | undefined> =>
    (JSON.parse(await kuorum('status', '-o', 'json', ...at)) as ClusterStatus).boundary;
  const before = (await boundary())?.pid ?? 0;
  process.kill(before, 'SIGKILL');
  await eventually('the router comes back when it dies', async () => {
    const now = await boundary();
    return now?.state === 'running' && now.pid !== before;
  });
  await kuorum('kill', 'router', ...at);
  await t.rejects(kuorum('why', ...at), /router does not run[^]*`kuorum start router`/);
  t.match(await boundary(), { state: /^stopped$/, stopReason: /kuorum kill/ }, 'a killed router stays stopped');
  await kuorum('start', 'boundary', ...at);
  t.hasStrict(await boundary(), { state: 'running' });
  t.equal(one()?.pid, pid, 'containers survive the restarts of the router');

  await kuorum('kill', 'node-1', ...at);
  t.strictSame(sleeper(), [], 'killing a node kills its containers');
  await kuorum('start', 'node-1', ...at);
  await eventually('the container restarts', () => runs(1));

  await kuorum('down', ...at);
  t.strictSame([...sleeper(), ...processesWith(dataDir)], [], '`kuorum down` leaves no process');
  t.notMatch(readFileSync('/proc/self/mountinfo', 'utf8'), dataDir, '`kuorum down` leaves no mount');
  await kuorum('reset', ...at);
  t.notOk(existsSync(dataDir), '`kuorum reset` also deletes files that container users own');
}

const missing = ociMissing();
void t.test('root runs nodes with real containers', { skip: missing ?? false }, (t) => lifeAndDeath(t, undefined));

const user = missing === undefined ? ordinaryUser() : undefined;
const noUser = user === undefined ? 'needs an ordinary user with subordinate ids' : false;
void t.test(
  'an ordinary user runs nodes with real containers',
  { skip: missing ?? (skipUnlessInstalled('newuidmap', 'setpriv') || noUser) },
  (t) => lifeAndDeath(t, user),
);
