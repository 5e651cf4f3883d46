/**
 * Reads the server's discovery, OpenAPI and version responses with the oldest and the newest installed kubectl. Skipped
 * without kubectl.
 */
import { execFile } from 'node:child_process';
import { mkdtemp, readdir, realpath, rm } from 'node:fs/promises';
import { tmpdir } from 'node:os';
import { delimiter, dirname, join } from 'node:path';
import { promisify } from 'node:util';
import t from 'tap';
import { resources } from '../../api/schema/resources.ts';
import { discoveryRoutes } from '../discovery/discovery-routes.ts';
import { versionRoutes } from '../discovery/version.ts';
import { openApiRoutes } from '../openapi/openapi-routes.ts';
import { serveRoutes } from './route-server.ts';

const run = promisify(execFile);

/**
 * Finds `kubectl` in the PATH. If its folder has several versions (`kubectl.1.27`), returns the oldest and the newest.
 */
async function findKubectls(): Promise<string[]> {
  for (const folder of (process.env['PATH'] ?? '').split(delimiter)) {
    const found = await realpath(join(folder, 'kubectl')).catch(() => undefined);
    if (found === undefined) continue;
    const beside = (await readdir(dirname(found))).filter((name) => /^kubectl\.\d+\.\d+$/.test(name)).sort();
    const chosen = new Set([beside[0], beside.at(-1)].filter((name) => name !== undefined));
    return chosen.size === 0 ? [found] : [...chosen].map((name) => join(dirname(found), name));
  }
  return [];
}

const commands: { name: string; words: string[]; wanted: RegExp[] }[] = [
  {
    name: 'api-resources',
    words: ['api-resources', '-o', 'wide'],
    wanted: [/^deployments\s+deploy\s+apps\/v1\s+true\s+Deployment\s/m, /^nodes\s+no\s+v1\s+false\s+Node\s/m],
  },
  { name: 'api-versions', words: ['api-versions'], wanted: [/^apps\/v1$/m, /^v1$/m] },
  {
    name: 'explain',
    words: ['explain', 'pod.spec.containers'],
    wanted: [/^FIELDS:$/m, /^ {2}image\s+<string>$/m, /Arguments to the entrypoint/],
  },
  { name: 'version', words: ['version', '-o', 'json'], wanted: [/"gitVersion": "v1\.37\.0\+kuorum"/] },
];

const kubectls = await findKubectls();
const skip = kubectls.length === 0 && 'no kubectl';

void t.test('kubectl reads discovery, OpenAPI and version', { skip }, async (t) => {
  const served = (): typeof resources => resources;
  const server = await serveRoutes([
    ...discoveryRoutes({ served, serverAddress: 'test' }),
    ...openApiRoutes({ served }),
    ...versionRoutes(),
  ]);
  const home = await mkdtemp(join(tmpdir(), 'kuorum-kubectl-'));
  t.teardown(async () => {
    await server.close();
    await rm(home, { recursive: true, force: true });
  });
  for (const kubectl of kubectls) {
    for (const { name, words, wanted } of commands) {
      const { stdout } = await run(kubectl, ['--server', server.url, ...words], {
        env: { ...process.env, HOME: join(home, kubectl.replaceAll('/', '_')), KUBECONFIG: '' },
      });
      for (const pattern of wanted) t.match(stdout, pattern, `${kubectl} ${name}`);
    }
  }
  t.strictSame(
    server.requests.filter((request) => !/ (200|304)$/.test(request)),
    [],
    'every request of kubectl succeeded',
  );
});
