import { execFile, spawn } from 'node:child_process';
import { cp, mkdir, mkdtemp, readFile, readdir, rm, symlink, writeFile } from 'node:fs/promises';
import { readFileSync } from 'node:fs';
import { tmpdir } from 'node:os';
import { join } from 'node:path';
import { promisify } from 'node:util';
import { sleep, systemClock } from '../../../base/clock.ts';
import { createCriClient } from '../../cri/client.ts';
import { canRun } from '../../runtime/testing/busybox.ts';

const run = promisify(execFile);
const needed = ['containerd', 'ctr', 'runc', 'umoci', 'umount', 'ip'];
const cniFolder = '/usr/lib/cni';
const folders = ['/usr/bin', '/usr/sbin', '/bin', '/sbin', '/usr/local/bin', '/usr/local/sbin'];

/** Returns the reason why containerd cannot run on this machine, or undefined if it can. */
export function containerdMissing(): string | undefined {
  if (process.platform !== 'linux') return 'needs Linux';
  if (process.getuid?.() !== 0) return 'needs root';
  // `ip netns exec` hides the cgroup mounts; `nsenter --net=…` does not
  if (!/ - cgroup2? /.test(readFileSync('/proc/self/mountinfo', 'utf8'))) return 'no cgroups are mounted here';
  const missing = needed.filter((program) => !folders.some((folder) => canRun(join(folder, program))));
  if (!canRun('/bin/busybox')) missing.push('/bin/busybox (static)');
  if (!canRun(join(cniFolder, 'bridge'))) missing.push(`CNI plugins in ${cniFolder}`);
  return missing.length === 0 ? undefined : `not installed: ${missing.join(', ')}`;
}

export const testImage = 'kuorum.test/images:busybox';
const applets = [
  'sh',
  'sleep',
  'true',
  'false',
  'echo',
  'cat',
  'env',
  'httpd',
  'wget',
  'test',
  'trap',
  'kill',
  'mkdir',
];

/** Builds an archive with two busybox images: the test image, and a pause image for pod sandboxes. */
async function buildImages(folder: string): Promise<string> {
  const layout = join(folder, 'oci');
  const bundle = join(folder, 'bundle');
  const image = `${layout}:busybox`;
  await run('umoci', ['init', '--layout', layout]);
  await run('umoci', ['new', '--image', image]);
  await run('umoci', ['unpack', '--image', image, bundle]);
  const bin = join(bundle, 'rootfs', 'bin');
  for (const name of ['bin', 'tmp', 'etc', 'dev', 'proc', 'sys']) await mkdir(join(bundle, 'rootfs', name));
  await cp('/bin/busybox', join(bin, 'busybox'));
  for (const applet of applets) await symlink('busybox', join(bin, applet));
  await run('umoci', ['repack', '--image', image, bundle]);
  await run('umoci', ['config', '--image', image, '--config.env', 'PATH=/bin', '--config.cmd', 'sh']);
  const pause = ['--tag', 'pause', '--config.cmd', 'sleep', '--config.cmd', '2147483647'];
  await run('umoci', ['config', '--image', image, ...pause]);
  const archive = join(folder, 'images.tar');
  await run('tar', ['-C', layout, '-cf', archive, '.']);
  return archive;
}

const configOf = (folder: string, snapshotter: string): string => `
version = 2
root = "${folder}/root"
state = "${folder}/state"
[grpc]
  address = "${folder}/containerd.sock"
[ttrpc]
  address = "${folder}/containerd.sock.ttrpc"
[plugins."io.containerd.internal.v1.opt"]
  path = "${folder}/opt"
[plugins."io.containerd.grpc.v1.cri"]
  sandbox_image = "kuorum.test/images:pause"
  disable_apparmor = true
  restrict_oom_score_adj = true
  [plugins."io.containerd.grpc.v1.cri".containerd]
    snapshotter = "${snapshotter}"
  [plugins."io.containerd.grpc.v1.cri".containerd.runtimes.runc]
    runtime_type = "io.containerd.runc.v2"
  [plugins."io.containerd.grpc.v1.cri".cni]
    bin_dir = "${cniFolder}"
    conf_dir = "${folder}/cni"
`;

/** Returns a CNI configuration in which pods reach each other and, through the bridge, this machine. */
const networkOf = (folder: string, bridge: string, subnet: string, more: readonly unknown[]): string =>
  JSON.stringify({
    cniVersion: '0.4.0',
    name: bridge,
    plugins: [
      {
        type: 'bridge',
        bridge,
        isGateway: true,
        hairpinMode: true,
        ipam: {
          type: 'host-local',
          dataDir: join(folder, 'ipam'),
          ranges: [[{ subnet }]],
          routes: [{ dst: '0.0.0.0/0' }],
        },
      },
      ...more,
    ],
  });

export interface Containerd {
  readonly endpoint: `unix://${string}`;
  close(): Promise<void>;
}

export interface ContainerdOptions {
  /** builds additional images in the given folder, and resolves with the path of their archive */
  readonly moreImages?: (folder: string) => Promise<string>;
  /** `native` copies whole images, but works on any file system, even in a container */
  readonly snapshotter?: 'native' | 'overlayfs';
  /** CNI plugins to chain after the bridge plugin */
  readonly plugins?: readonly unknown[];
}

/** The number of containerd instances that this process has started. */
let started = 0;
/** The range that contains the pod addresses of all containerd instances that this process starts. */
export const podRanges = '10.198.0.0/16';

/** Starts a separate containerd with its own folders and network, and with `testImage`. */
export async function startContainerd(options: ContainerdOptions = {}): Promise<Containerd> {
  const { moreImages, snapshotter = 'native', plugins = [] } = options;
  const folder = await mkdtemp(join(tmpdir(), 'kuorum-ctd-'));
  const socket = join(folder, 'containerd.sock');
  const number = started++;
  const bridge = `kt${process.pid}-${number}`;
  const podRange = `10.198.${(process.pid + number) % 250}.0/24`;
  await mkdir(join(folder, 'cni'));
  await writeFile(join(folder, 'config.toml'), configOf(folder, snapshotter));
  await writeFile(join(folder, 'cni', '10.conflist'), networkOf(folder, bridge, podRange, plugins));
  const archives = [await buildImages(folder), ...(moreImages ? [await moreImages(folder)] : [])];
  const child = spawn('containerd', ['-c', join(folder, 'config.toml')], { stdio: 'ignore' });
  const ended = new Promise<void>((resolve) => child.on('close', () => resolve()));
  const close = async (): Promise<void> => {
    await removePods(`unix://${socket}`).catch(() => {});
    child.kill('SIGTERM');
    await ended;
    await endShims(socket);
    await unmountBelow(folder);
    await run('ip', ['link', 'delete', bridge]).catch(() => {});
    await rm(folder, { recursive: true, force: true });
  };
  try {
    for (const archive of archives) await importImages(socket, archive);
  } catch (error) {
    await close();
    throw error;
  }
  return { endpoint: `unix://${socket}`, close };
}

/** Imports an image archive. Retries while containerd is still starting. */
async function importImages(socket: string, archive: string): Promise<void> {
  const args = ['-a', socket, '-n', 'k8s.io', 'images', 'import', '--base-name', 'kuorum.test/images', archive];
  for (const endMs = systemClock.monotonicMs() + 60_000; ;) {
    const answer = await run('ctr', args).catch((e: unknown) => e);
    if (!(answer instanceof Error)) return;
    if (systemClock.monotonicMs() > endMs) throw answer;
    await sleep(100);
  }
}

/**
 * Removes pods through CRI, as a kubelet does. Killing their processes would leave their network namespaces and
 * interfaces behind.
 */
async function removePods(endpoint: `unix://${string}`): Promise<void> {
  const cri = createCriClient(endpoint);
  try {
    const { items } = await cri.call('ListPodSandbox', {});
    for (const { id } of items) {
      await cri.call('StopPodSandbox', { podSandboxId: id });
      await cri.call('RemovePodSandbox', { podSandboxId: id });
    }
  } finally {
    cri.close();
  }
}

/** Kills the shim processes of the containerd at `socket`, because shims keep running after containerd exits. */
async function endShims(socket: string): Promise<void> {
  for (const pid of await readdir('/proc')) {
    if (!/^\d+$/.test(pid)) continue;
    const command = await readFile(`/proc/${pid}/cmdline`, 'utf8').catch(() => '');
    const [program = '', ...args] = command.split('\0');
    if (program.endsWith('containerd-shim-runc-v2') && args.includes(socket)) process.kill(Number(pid), 'SIGKILL');
  }
}

/** Removes the mounts that killed pods left behind. */
async function unmountBelow(folder: string): Promise<void> {
  const { stdout } = await run('cat', ['/proc/self/mounts']);
  const paths = stdout
    .split('\n')
    .map((line) => line.split(' ')[1] ?? '')
    .filter((path) => path.startsWith(`${folder}/`));
  for (const path of paths.reverse()) await run('umount', ['-l', path]).catch(() => {});
}
