import { execFile } from 'node:child_process';
import { mkdtemp, readFile, rm } from 'node:fs/promises';
import { createServer, type ServerResponse } from 'node:http';
import type { AddressInfo } from 'node:net';
import { tmpdir } from 'node:os';
import { join } from 'node:path';
import { promisify } from 'node:util';
import t from 'tap';
import type { Test } from 'tap';
import type { Secret } from '../../../api/types/core-v1.ts';
import { secrets } from '../../../client/resources.ts';
import { eventually } from '../../../testing/eventually.ts';
import { containerdMissing, startContainerd, testImage } from '../testing/containerd.ts';
import { startNode } from '../testing/node.ts';

const run = promisify(execFile);
const base64 = (text: string): string => Buffer.from(text).toString('base64');

/** Serves the test's image as `team/app:1` from a registry that requires a password. Resolves with the port. */
async function startRegistry(t: Test, socket: string): Promise<number> {
  const folder = await mkdtemp(join(tmpdir(), 'kuorum-registry-'));
  t.teardown(() => rm(folder, { recursive: true }));
  await run('ctr', ['-a', socket, '-n', 'k8s.io', 'images', 'export', join(folder, 'image.tar'), testImage]);
  await run('tar', ['-C', folder, '-xf', join(folder, 'image.tar')]);
  const index = JSON.parse(await readFile(join(folder, 'index.json'), 'utf8')) as {
    manifests: { digest: string; mediaType: string }[];
  };
  const [manifest] = index.manifests;
  const answer = async (type: string, digest: string, response: ServerResponse): Promise<void> => {
    const bytes = await readFile(join(folder, 'blobs', digest.replace(':', '/'))).catch(() => undefined);
    const headers = { 'content-type': type, 'content-length': bytes?.length ?? 0, 'docker-content-digest': digest };
    response.writeHead(bytes ? 200 : 404, headers).end(bytes);
  };
  const server = createServer((request, response) => {
    if (request.headers.authorization !== `Basic ${base64('me:secret')}`) {
      response.writeHead(401, { 'www-authenticate': 'Basic realm="test"' }).end();
      return;
    }
    const [, kind = '', reference = ''] =
      /^\/v2\/team\/app\/(manifests|blobs)\/([\w:.]+)$/.exec(request.url ?? '') ?? [];
    const digest = reference === '1' ? (manifest?.digest ?? '') : reference;
    void answer(kind === 'manifests' ? (manifest?.mediaType ?? '') : 'application/octet-stream', digest, response);
  });
  await new Promise<void>((resolve) => server.listen(0, '127.0.0.1', resolve));
  t.teardown(() => server.close());
  return (server.address() as AddressInfo).port;
}

void t.test(
  'containerd pulls private images with the credentials in pull secrets',
  { skip: containerdMissing() ?? false, timeout: 300_000 },
  async (t) => {
    const containerd = await startContainerd();
    t.teardown(() => containerd.close());
    const port = await startRegistry(t, containerd.endpoint.slice('unix://'.length));
    const node = await startNode(t, { runtimeEndpoint: containerd.endpoint, podCidr: undefined, relistMs: 200 });
    const image = `127.0.0.1:${port}/team/app:1`;
    const login = (user: string) => ({ auth: base64(user) });
    const old = { [`127.0.0.1:${port}`]: login('me:old') };
    const files = {
      host: ['.dockerconfigjson', { auths: { [`127.0.0.1:${port}`]: login('me:secret') } }],
      url: ['.dockerconfigjson', { auths: { [`http://127.0.0.1:${port}/v2/`]: login('me:secret') } }],
      path: ['.dockerconfigjson', { auths: { ...old, [`127.0.0.1:${port}/team`]: login('me:secret') } }],
      wildcard: ['.dockercfg', { ...old, [`*.0.0.1:${port}`]: login('me:secret') }],
    } as const;
    for (const [name, [key, content]] of Object.entries(files)) {
      const type = `kubernetes.io/${key.slice(1)}`;
      const secret: Secret = { metadata: { name }, type, data: { [key]: base64(JSON.stringify(content)) } };
      node.server.store.create(secrets, 'default', secret);
      const containers = [{ name: 'c', image, imagePullPolicy: 'Always', command: ['true'] }];
      node.create(name, { restartPolicy: 'Never', containers, imagePullSecrets: [{ name }] });
      await eventually(`${name}: the image is pulled and runs`, () => node.phase(name) === 'Succeeded');
    }
    node.create('without', {
      containers: [{ name: 'c', image, imagePullPolicy: 'Always' }],
      imagePullSecrets: [{ name: 'none' }],
    });
    await eventually('the missing pull secret is reported', () =>
      node.reasons().includes('FailedToRetrieveImagePullSecret'),
    );
    await eventually('the pod without credentials cannot pull', () =>
      /^(ErrImagePull|ImagePullBackOff)$/.test(
        node.get('without')?.status?.containerStatuses?.[0]?.state?.waiting?.reason ?? '',
      ),
    );
  },
);
