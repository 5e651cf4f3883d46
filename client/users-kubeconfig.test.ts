import { chmodSync, mkdirSync, mkdtempSync, readFileSync, rmSync, writeFileSync } from 'node:fs';
import { createServer } from 'node:http';
import type { AddressInfo } from 'node:net';
import { tmpdir } from 'node:os';
import { join } from 'node:path';
import t from 'tap';
import type { Test } from 'tap';
import { createKubeClient } from './kube-client.ts';
import { loadKubeconfig } from './kubeconfig.ts';
import { loadUsersCluster } from './users-kubeconfig.ts';

function folder(t: Test): string {
  const dir = mkdtempSync(join(tmpdir(), 'kuorum-kubeconfig-'));
  t.teardown(() => rmSync(dir, { recursive: true }));
  return dir;
}

const kubeconfig = (server: string, user: object, more: object = {}): string =>
  JSON.stringify({
    'current-context': 'main',
    clusters: [{ name: 'c', cluster: { server } }],
    contexts: [{ name: 'main', context: { cluster: 'c', user: 'u', namespace: 'shop' } }],
    users: [{ name: 'u', user }],
    ...more,
  });

void t.test('loadUsersCluster merges files like kubectl: the first file that defines an entry wins', (t) => {
  const dir = folder(t);
  mkdirSync(join(dir, 'sub'));
  writeFileSync(join(dir, 'sub', 'token'), 'secret\n');
  writeFileSync(join(dir, 'a'), 'clusters: [{name: c, cluster: {server: "https://first:1"}}]\nusers:\n');
  writeFileSync(join(dir, 'sub', 'b'), kubeconfig('https://second:2', { tokenFile: 'token' }));
  const paths = [join(dir, 'a'), join(dir, 'missing'), join(dir, 'sub', 'b')];
  t.hasStrict(loadUsersCluster(paths), {
    namespace: 'shop',
    context: 'main',
    config: { servers: ['https://first:1'], token: 'secret' },
  });
  t.throws(() => loadUsersCluster(paths, 'other'), /no context "other"/);
  t.throws(() => loadUsersCluster([join(dir, 'missing')], undefined, {}), /there is no kubeconfig/);
  t.end();
});

void t.test('a client runs its kubeconfig’s credential plugin to get a token, and again after a 401', async (t) => {
  const dir = folder(t);
  const asked: string[] = [];
  const server = createServer((request, response) => {
    asked.push(`${request.url} ${request.headers.authorization}`);
    response.writeHead(request.headers.authorization === 'Bearer t1' ? 401 : 200, {
      'content-type': 'application/json',
    });
    response.end('{}');
  });
  await new Promise<void>((resolve) => server.listen(0, '127.0.0.1', resolve));
  t.teardown(() => server.close());
  // a credential plugin that returns the token t1 on its first run, t2 on its second, …
  const program = join(dir, 'login');
  writeFileSync(
    program,
    `#!/bin/sh
echo "$KUBERNETES_EXEC_INFO" >> "$0.log"
echo "{\\"status\\":{\\"token\\":\\"$PREFIX$(wc -l < "$0.log" | tr -d ' ')\\"}}"
`,
  );
  chmodSync(program, 0o755);
  const exec = { command: './login', env: [{ name: 'PREFIX', value: 't' }], interactiveMode: 'Never' };
  const url = `http://127.0.0.1:${(server.address() as AddressInfo).port}`;
  writeFileSync(join(dir, 'config'), kubeconfig(`${url}/k8s/clusters/c-1/`, { exec }));
  const client = createKubeClient(loadUsersCluster([join(dir, 'config')]).config);
  t.teardown(() => client.close());
  await client.request('GET', '/version');
  await client.request('GET', '/version');
  const path = '/k8s/clusters/c-1/version';
  t.strictSame(asked, [`${path} Bearer t1`, `${path} Bearer t2`, `${path} Bearer t2`]);
  t.hasStrict(JSON.parse(readFileSync(`${program}.log`, 'utf8').split('\n')[0] ?? ''), {
    kind: 'ExecCredential',
    spec: { interactive: false },
  });
});

void t.test('a kubeconfig loads even if some of its entries have only a name', async (t) => {
  const file = join(folder(t), 'config');
  const clusters = [{ name: 'bare' }, { name: 'c', cluster: { server: 'https://h:1' } }];
  writeFileSync(file, kubeconfig('', {}, { clusters, users: [{ name: 'u' }] }));
  t.strictSame(loadKubeconfig(file).servers, ['https://h:1']);
});

void t.test('a credential plugin without a command fails only the contexts that use it', (t) => {
  const file = join(folder(t), 'config');
  const users = [
    { name: 'u', user: { token: 't' } },
    { name: 'other', user: { exec: {} } },
  ];
  writeFileSync(file, kubeconfig('https://a', {}, { users }));
  t.equal(loadUsersCluster([file], undefined, {}).config.token, 't');
  writeFileSync(file, kubeconfig('https://a', { exec: {} }));
  t.throws(() => loadUsersCluster([file], undefined, {}), /user "u": exec needs a command/);
  t.end();
});
