import { execFile } from 'node:child_process';
import { readFile } from 'node:fs/promises';
import { basename } from 'node:path';
import { promisify } from 'node:util';
import { makeImage, type MadeImage } from '../../node/images/testing/images.ts';
import type { ImageConfig } from '../../node/images/manifest.ts';
import type { ArchiveEntry } from '../../node/images/tar-archive.ts';
import { findPeer } from '../../testing/peers.ts';

const busybox = '/bin/busybox';

const text = (path: string, content: string, mode = 0o644): ArchiveEntry => ({ path, content, mode });

async function shellLayer(): Promise<(string | ArchiveEntry)[]> {
  const { stdout } = await promisify(execFile)(busybox, ['--list']);
  const applets = stdout.split('\n').filter((name) => name !== '' && name !== 'busybox');
  const folders = [
    'bin/',
    'dev/',
    'etc/',
    'home/',
    'proc/',
    'root/',
    'sbin/',
    'sys/',
    'usr/',
    'usr/sbin/',
    'var/',
    'var/run/',
  ];
  return [
    ...folders,
    { path: 'tmp/', mode: 0o1777 },
    { path: `bin/${basename(busybox)}`, content: await readFile(busybox), mode: 0o755 },
    // use hard links, as the official busybox image does, because the test of masked paths does not work with symlinks
    ...applets.map((applet) => ({ path: `bin/${applet}`, type: '1', linkPath: 'bin/busybox' })),
    // Debian's busybox lacks pgrep
    text('sbin/pgrep', '#!/bin/sh\nexec pidof "$@"\n', 0o755),
    text('sbin/ipcs', '#!/bin/sh\ncat /proc/sysvipc/shm\n', 0o755),
    text(
      'etc/passwd',
      'root:x:0:0:root:/root:/bin/sh\nwww-data:x:33:33:www-data:/var/www:/bin/false\n' +
        'nobody:x:65534:65534:nobody:/home:/bin/false\ndefault-user:x:1000:1000::/home:/bin/sh\n',
    ),
    text(
      'etc/group',
      'root:x:0:\nwww-data:x:33:\nnobody:x:65534:\ndefault-user:x:1000:\ngroup-defined-in-image:x:50000:default-user\n',
    ),
  ];
}

/**
 * Returns the files of a stand-in for a web server such as nginx: busybox's httpd, with the real server's process name
 * and pid file.
 */
const webServer = (name: string, port: number): (string | ArchiveEntry)[] => [
  'srv/',
  text('srv/index.html', '<h1>It works!</h1>\n'),
  text(
    `usr/sbin/${name}`,
    `#!/bin/sh\necho $$ >/var/run/${name}.pid\necho ${name} starts\ntrap 'exit 0' TERM QUIT\nbusybox httpd -f -p ${port} -h /srv &\nwait\n`,
    0o755,
  ),
];

const testImages = 'e2e-test-images';
const ofCriTools = 'k8s-staging-cri-tools';

/**
 * Returns the images that critest pulls, by repository and tag.
 * Images that it pulls by digest are left out, because a stand-in cannot have the original's digest.
 */
export async function critestImages(): Promise<ReadonlyMap<string, MadeImage>> {
  const shell = await shellLayer();
  const path = findPeer('effective-uid');
  if (path === undefined) throw new Error('effective-uid is not installed. Run npm run peers -- critest');
  const effectiveUid = { path: 'bin/effective-uid', content: await readFile(path), mode: 0o6755 };
  const image = (config: ImageConfig, ...more: (string | ArchiveEntry)[]): MadeImage =>
    makeImage([shell, ...(more.length > 0 ? [more] : [])], {
      config: { Env: ['PATH=/usr/sbin:/sbin:/bin'], Cmd: ['sh'], ...config },
    });
  const marked = (name: string): MadeImage => image({}, text(name, ''));
  const tags = marked('test-image-tags');
  const pause = image({ Cmd: ['sleep', '2147483647'] });
  return new Map([
    [`${testImages}/busybox:1.29-2`, image({})],
    [`${testImages}/nginx:1.14-2`, image({ Cmd: ['nginx', 'master process'] }, ...webServer('nginx', 80))],
    [`${testImages}/httpd:2.4.39-4`, image({ Cmd: ['httpd'] }, ...webServer('httpd', 80))],
    [`${testImages}/nonewprivs:1.3`, image({ Cmd: ['effective-uid'] }, effectiveUid)],
    ...['amd64', 'arm64'].map(
      (name) =>
        [
          `${ofCriTools}/hostnet-nginx-${name}:latest`,
          image({ Cmd: ['nginx', 'master process'] }, ...webServer('nginx', 12_003)),
        ] as const,
    ),
    ...['1', '2', '3', 'latest'].map((name) => [`${ofCriTools}/test-image-${name}:latest`, marked(name)] as const),
    ...['test', 'all'].map((tag) => [`${ofCriTools}/test-image-tag:${tag}`, marked(tag)] as const),
    ...['1', '2', '3'].map((tag) => [`${ofCriTools}/test-image-tags:${tag}`, tags] as const),
    ...Object.entries({
      uid: '1002',
      username: 'www-data',
      'uid-group': '1003:1004',
      'username-group': 'www-data:1004',
    }).map(([name, User]) => [`${ofCriTools}/test-image-user-${name}:latest`, image({ User })] as const),
    [`${ofCriTools}/test-image-predefined-group:latest`, image({ User: '1000' })],
    ['pause:3.9', pause],
  ]);
}
