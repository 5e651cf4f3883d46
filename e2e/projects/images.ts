/**
 * Builds stand-in images for the manifests of public projects.
 * The images have the names that the manifests use, and contain programs from this machine.
 */
import { chmod, mkdir, symlink } from 'node:fs/promises';
import { basename, join } from 'node:path';
import { fileURLToPath } from 'node:url';
import { placeProgram, placeWithLibraries, shellLayer } from '../testing/image-files.ts';
import { buildImages, type Image } from '../testing/image-layout.ts';
import { execute } from '../../testing/local-cluster.ts';

/** The folder with the manifests and other files that the public projects publish. */
export const projectsFolder = process.env['KUORUM_PROJECTS'];
const ingressNginx = join(projectsFolder ?? '', 'ingress-nginx');
const source = fileURLToPath(new URL('shop', import.meta.url));
const services = ['ad', 'cart', 'checkout', 'currency', 'email', 'payment', 'productcatalog', 'recommendation'];
const shopPrograms = [...services, 'shipping'].map((name) => `${name}service`).concat('frontend', 'loadgenerator');

async function copyAll(from: string, to: string): Promise<void> {
  const { code, stderr } = await execute('cp', ['-a', `${from}/.`, to]);
  if (code !== 0) throw new Error(stderr);
}

const layers = {
  shell: shellLayer,
  /** One program with a symlink for each service. The name that it is called by selects its behaviour. */
  async shop(root: string): Promise<void> {
    const program = join(root, 'shop');
    const { code, stderr } = await execute('go', ['-C', source, 'build', '-trimpath', '-o', program, '.'], {
      env: { CGO_ENABLED: '0' },
    });
    if (code !== 0) throw new Error(`go build: ${stderr}`);
    for (const name of shopPrograms) await symlink('shop', join(root, name));
  },
  async redis(root: string): Promise<void> {
    await placeWithLibraries(root, 'redis-server', join('usr', 'local', 'bin', 'redis-server'));
    await mkdir(join(root, 'data'));
    await chmod(join(root, 'data'), 0o777);
  },
  etcd: (root: string) => placeProgram('etcd-3.7', join(root, 'usr', 'local', 'bin', 'etcd')),
  etcdctl: (root: string) => placeProgram('etcdctl-3.7', join(root, 'usr', 'local', 'bin', 'etcdctl')),
  traefik: (root: string) => placeWithLibraries(root, 'traefik', 'traefik'),
  // cp -a keeps owners and capabilities
  controller: (root: string) => copyAll(join(ingressNginx, 'controller'), root),
  certgen: (root: string) => copyAll(join(ingressNginx, 'certgen'), root),
};

const redis = ['redis-server', '--protected-mode', 'no'];

/** Returns the layers and config of an image. The last part of its name selects them. */
function imageOf(name: string): Omit<Image<typeof layers>, 'names'> {
  const program = basename(name).split(':')[0] ?? '';
  if (program === 'busybox') return { layers: ['shell'], config: { Cmd: ['sh'] } };
  if (program === 'redis') return { layers: ['shell', 'redis'], config: { WorkingDir: '/data', Cmd: redis } };
  if (program === 'gb-redisslave') {
    const Cmd = [...redis, '--replicaof', 'redis-master', '6379'];
    return { layers: ['shell', 'redis'], config: { WorkingDir: '/data', Cmd } };
  }
  if (program === 'gb-frontend') return { layers: ['shop'], config: { Env: ['PORT=80'], Entrypoint: ['/frontend'] } };
  if (program === 'etcd') return { layers: ['shell', 'etcd', 'etcdctl'], config: { Cmd: ['etcd'] } };
  if (program === 'traefik') return { layers: ['shell', 'traefik'], config: { Entrypoint: ['/traefik'] } };
  if (program === 'controller') {
    const Entrypoint = ['/usr/bin/dumb-init', '--'];
    const config = { User: '101:82', WorkingDir: '/etc/nginx', Entrypoint, Cmd: ['/nginx-ingress-controller'] };
    return { layers: ['shell', 'controller'], config };
  }
  if (program === 'kube-webhook-certgen') {
    return { layers: ['certgen'], config: { User: '65532:65532', Entrypoint: ['/kube-webhook-certgen'] } };
  }
  if (shopPrograms.includes(program)) {
    // cartservice's manifest sets no PORT, so the image must
    return { layers: ['shop'], config: { Env: ['PORT=7070'], Entrypoint: [`/${program}`] } };
  }
  throw new Error(`there is no stand-in for the image ${name}`);
}

/** Builds all images that the manifests name. Resolves with their OCI layout. */
export function buildProjectImages(folder: string, manifests: readonly string[]): Promise<string> {
  const names = manifests.flatMap((text) =>
    [...text.matchAll(/^[\s-]*image: *"?([^\s"#]+)/gm)].map(([, name = '']) => name),
  );
  const images = [...new Set(names)].map((name) => ({ names: [name], ...imageOf(name) }));
  return buildImages(folder, layers, images);
}
