import { link, mkdir, symlink, writeFile } from 'node:fs/promises';
import { join } from 'node:path';
import { createCa } from '../../base/crypto/certificate.ts';
import { placeProgram, placeWithLibraries, shellLayer } from '../testing/image-files.ts';
import { buildImages, type Image } from '../testing/image-layout.ts';
import { findPeer } from '../../testing/peers.ts';

/** The programs in the images. `npm run peers -- conformance` builds them. */
const programs = ['agnhost', 'nonewprivs', 'resource-consumer', 'consume-cpu', 'sample-apiserver', 'etcd-3.7'] as const;
/**
 * Tools that are copied from this machine, together with their shared libraries. Debian's busybox lacks these tools, or
 * options that the tests use.
 */
const tools = ['bash', 'curl', 'dig', 'getent', 'nc', 'printenv', 'wget'] as const;
/** Additional tools in the agnhost image, which tests use to inspect nodes and the network. */
const hostTools = ['ip', 'iperf', 'nsenter', 'socat', 'ss'] as const;

/** Returns the names of missing programs. */
export const missingImagePrograms = (): string[] =>
  [...programs, ...tools, ...hostTools, 'stress'].filter((name) => findPeer(name) === undefined);

const testImage = (name: string): string => `registry.k8s.io/e2e-test-images/${name}`;
/** A stand-in for nginx, with the same document root and port. Any web server is enough for the tests. */
const web = ['sh', '-c', "trap 'exit 0' TERM QUIT; httpd -f -p 80 -h /usr/share/nginx/html & wait"];

/** The image names come from test/utils/image/manifest.go, in the Kubernetes release of the conformance suite. */
const images: readonly Image<typeof layers>[] = [
  {
    names: [testImage('agnhost:2.66.1'), testImage('agnhost:2.55')],
    layers: ['shell', 'tools', 'hostTools', 'bash', 'agnhost'],
    config: { Entrypoint: ['/agnhost'], Cmd: ['pause'] },
  },
  ...['nautilus', 'kitten'].map((name) => ({
    names: [testImage(`${name}:1.8`)],
    layers: ['shell', 'tools', 'bash', 'agnhost', name as 'nautilus' | 'kitten'] as const,
    config: { Entrypoint: ['/agnhost'], Cmd: ['test-webserver'] },
  })),
  { names: [testImage('glibc-dns-testing:2.1.1')], layers: ['shell', 'tools', 'bash'], config: { Cmd: ['sh'] } },
  { names: [testImage('busybox:1.37.0-2')], layers: ['shell', 'tools'], config: { Cmd: ['sh'] } },
  {
    names: ['registry.k8s.io/pause:3.10.2'],
    layers: ['shell'],
    config: { Entrypoint: ['sh', '-c', "trap 'exit 0' TERM INT; sleep 2147483647 & wait"] },
  },
  // the DRA control plane tests use only the shell of this image
  { names: ['registry.k8s.io/sig-storage/hostpathplugin:v1.17.1'], layers: ['shell'], config: { Cmd: ['sh'] } },
  { names: [testImage('nonroot:1.5')], layers: ['shell', 'tools'], config: { User: '1234', Cmd: ['sh'] } },
  { names: [testImage('nonewprivs:1.4')], layers: ['shell', 'nonewprivs'], config: { Cmd: ['nnp'] } },
  {
    names: [testImage('nginx:1.27.0-2'), testImage('nginx:1.28.0-2')],
    layers: ['shell', 'tools', 'web'],
    config: { Cmd: web },
  },
  {
    names: [testImage('sample-apiserver:1.29.2')],
    layers: ['shell', 'sampleApiServer'],
    config: { Entrypoint: ['/sample-apiserver'] },
  },
  {
    names: [testImage('resource-consumer:1.14')],
    layers: ['shell', 'consumer'],
    config: { Entrypoint: ['/consumer'] },
  },
  { names: ['registry.k8s.io/etcd:3.7.0-0'], layers: ['shell', 'etcd'], config: { Cmd: ['/usr/local/bin/etcd'] } },
];

async function placeTools(root: string, names: readonly string[]): Promise<void> {
  for (const name of names) await placeWithLibraries(root, name, join('usr', 'local', 'bin', name));
}

/** Functions that put a layer's files into an empty folder, by the layer's name. */
const layers = {
  shell: shellLayer,
  async agnhost(root: string): Promise<void> {
    await placeProgram('agnhost', join(root, 'agnhost'));
    await link(join(root, 'agnhost'), join(root, 'agnhost-2'));
    await mkdir(join(root, 'uploads'));
    const { cert, key } = await createCa('localhost', 1);
    await writeFile(join(root, 'localhost.crt'), cert);
    await writeFile(join(root, 'localhost.key'), key);
  },
  /** Links `/bin/sh` to bash, because busybox' shell always runs its own nc instead of the one in PATH. */
  async bash(root: string): Promise<void> {
    await mkdir(join(root, 'bin'));
    for (const name of ['sh', 'bash']) await symlink('/usr/local/bin/bash', join(root, 'bin', name));
  },
  async tools(root: string): Promise<void> {
    // use bash as `sh`, because busybox' shell drops environment variables with names such as `data-1`
    await mkdir(join(root, 'usr', 'local', 'sbin'), { recursive: true });
    await symlink('/usr/local/bin/bash', join(root, 'usr', 'local', 'sbin', 'sh'));
    await placeTools(root, tools);
  },
  hostTools: (root: string) => placeTools(root, hostTools),
  nautilus: (root: string) => writeFile(join(root, 'data.json'), '{"image": "nautilus.jpg"}'),
  async kitten(root: string): Promise<void> {
    await writeFile(join(root, 'data.json'), '{"image": "kitten.jpg"}');
    // the original image is based on Alpine, and the test of image volumes looks for this file
    await mkdir(join(root, 'etc'));
    await writeFile(join(root, 'etc', 'os-release'), 'NAME="Alpine Linux"\n');
  },
  async consumer(root: string): Promise<void> {
    await placeProgram('resource-consumer', join(root, 'consumer'));
    await placeProgram('consume-cpu', join(root, 'consume-cpu', 'consume-cpu'));
    await placeTools(root, ['stress']);
  },
  nonewprivs: (root: string) => placeProgram('nonewprivs', join(root, 'usr', 'local', 'bin', 'nnp'), 0o6755),
  sampleApiServer: (root: string) => placeProgram('sample-apiserver', join(root, 'sample-apiserver')),
  etcd: (root: string) => placeProgram('etcd-3.7', join(root, 'usr', 'local', 'bin', 'etcd')),
  async web(root: string): Promise<void> {
    const folder = join(root, 'usr', 'share', 'nginx', 'html');
    await mkdir(folder, { recursive: true });
    await writeFile(join(folder, 'index.html'), '<h1>Welcome to nginx!</h1>\n');
  },
};

/** Makes the images for conformance tests in `folder`. Resolves with the path of their OCI image layout. */
export const buildConformanceImages = (folder: string): Promise<string> => buildImages(folder, layers, images);
