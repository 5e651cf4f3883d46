import { chmodSync, fstatSync, readFileSync, readdirSync, statSync, writeFileSync } from 'node:fs';
import { createServer, type RequestListener, type Server } from 'node:http';
import type { AddressInfo } from 'node:net';
import { join } from 'node:path';
import { text } from 'node:stream/consumers';
import t from 'tap';
import type { Test } from 'tap';
import { systemClock } from '../base/clock.ts';
import { createKubeClient } from './kube-client.ts';
import { parseKubeconfig } from './kubeconfig.ts';
import { loadUsersCluster } from './users-kubeconfig.ts';

async function serve(test: Test, listener?: RequestListener): Promise<{ server: Server; url: string }> {
  const server = createServer(listener);
  await new Promise<void>((resolve) => server.listen(0, '127.0.0.1', resolve));
  test.teardown(() => server.close().closeAllConnections());
  return { server, url: `http://127.0.0.1:${(server.address() as AddressInfo).port}` };
}

/** Responds with the request's Authorization header. */
const echo: RequestListener = ({ headers }, response) =>
  void response.writeHead(200, { 'content-type': 'application/json' }).end(JSON.stringify(headers.authorization));

const kubeconfig = (cluster: object, user: object): string =>
  JSON.stringify({
    'current-context': 'main',
    clusters: [{ name: 'c', cluster }],
    contexts: [{ name: 'main', context: { cluster: 'c', user: 'u' } }],
    users: [{ name: 'u', user }],
  });

async function authorizationBy(paths: readonly string[]): Promise<unknown> {
  const client = createKubeClient(loadUsersCluster(paths, undefined, {}).config);
  try {
    return await client.request('GET', '/version');
  } finally {
    await client.close();
  }
}

function withProgram(test: Test, script: string) {
  const dir = test.testdir({ login: `#!/bin/sh\necho "$KUBERNETES_EXEC_INFO" >> "$0.log"\n${script}\n` });
  chmodSync(join(dir, 'login'), 0o755);
  const write = (cluster: object, exec: object = {}, user: object = {}): string[] => {
    const spec = { command: './login', interactiveMode: 'Never', ...exec };
    writeFileSync(join(dir, 'config'), kubeconfig(cluster, { exec: spec, ...user }));
    return [join(dir, 'config')];
  };
  return { write, runs: () => readFileSync(join(dir, 'login.log'), 'utf8').trim().split('\n') };
}

void t.test(
  'a credential plugin gets the cluster’s exec extension, and its run time does not count toward the timeout',
  async (t) => {
    const { url } = await serve(t, echo);
    const { write, runs } = withProgram(t, `echo '{"status":{"token":"t"}}'`);
    const extension = { audience: 'a' };
    const extensions = [{ name: 'other' }, { name: 'client.authentication.k8s.io/exec', extension }];
    const paths = write({ server: url, extensions }, { provideClusterInfo: true });
    const after = (delayMs: number, action: () => void): (() => void) => {
      runs(); // throws if the plugin has not run yet, which means that the timeout started too early
      return systemClock.after(delayMs, action);
    };
    const client = createKubeClient(loadUsersCluster(paths, undefined, {}).config, { ...systemClock, after });
    t.teardown(() => client.close());
    t.equal(await client.request('GET', '/version'), 'Bearer t');
    t.hasStrict(JSON.parse(runs()[0] ?? ''), { spec: { cluster: { server: url, config: extension } } });
    t.equal(
      await authorizationBy(write({ server: url }, {}, { token: 'own' })),
      'Bearer own',
      'a token in the kubeconfig takes precedence over the plugin',
    );
  },
);

void t.test('a credential plugin writes its prompts to our stderr', async (t) => {
  const { url: server } = await serve(t, echo);
  const script = 'console.log(JSON.stringify({ status: { token: String(fs.fstatSync(2).ino) } }))';
  const paths = withProgram(t, '').write({ server }, { command: process.execPath, args: ['-e', script] });
  t.equal(await authorizationBy(paths), `Bearer ${fstatSync(2).ino}`);
});

void t.test('a credential plugin that fails runs only once, and the error names it', async (t) => {
  const { url: server } = await serve(t, echo);
  const { write, runs } = withProgram(t, 'exit 3');
  await t.rejects(authorizationBy(write({ server })), { message: /login ended with exit code 3$/ });
  t.equal(runs().length, 1);
  const missing = { command: 'kuorum-no-such-program', installHint: 'Get it' };
  await t.rejects(authorizationBy(write({ server }, missing)), { message: /is not installed. Get it$/ });
  const endless = { command: 'sh', args: ['-c', 'exec yes 2>/dev/null'] };
  await t.rejects(authorizationBy(write({ server }, endless)), { message: /printed more than/ });
});

void t.test('the proxy comes from the environment, unless the kubeconfig sets one', async (t) => {
  const path = join(t.testdir(), 'config');
  const proxyFor = (cluster: object, environment: NodeJS.ProcessEnv): string | undefined => {
    writeFileSync(path, kubeconfig({ server: 'https://api.test', ...cluster }, { token: 't' }));
    return loadUsersCluster([path], undefined, { HTTPS_PROXY: 'proxy.test:1', ...environment }).config.proxyUrl;
  };
  t.equal(proxyFor({}, {}), 'http://proxy.test:1');
  t.equal(proxyFor({}, { NO_PROXY: '.test' }), undefined);
  t.equal(proxyFor({ server: 'https://127.0.0.1:6443' }, {}), undefined);
  t.equal(proxyFor({ 'proxy-url': 'http://own.test' }, { NO_PROXY: '*' }), 'http://own.test');
  t.throws(() => proxyFor({}, { HTTPS_PROXY: 'ftp://p' }), { name: 'KubeconfigError' });
});

const jwt = (exp: number): string => `h.${Buffer.from(JSON.stringify({ exp })).toString('base64url')}.s`;

void t.test(
  'the auth provider oidc renews an expired token once, and saves it in the kubeconfig that defines the user',
  async (t) => {
    const fresh = jwt(4e9);
    const posts: string[] = [];
    const api = await serve(t, echo);
    const issuer = await serve(t, (request, response) => {
      void text(request).then((body) => {
        if (request.method === 'GET') return response.end(JSON.stringify({ token_endpoint: `${issuer.url}/token` }));
        posts.push(`${request.headers.authorization} ${body}`);
        if (!body.includes('refresh_token=once&client_id')) return response.writeHead(400).end('invalid_grant');
        return response.end(JSON.stringify({ id_token: fresh, refresh_token: '007' }));
      });
    });
    const config = { 'idp-issuer-url': issuer.url, 'client-id': 'me', 'client-secret': 's' };
    const user = (more: object) => ({ 'auth-provider': { name: 'oidc', config: { ...config, ...more } } });
    const lines = Object.entries({ ...config, 'id-token': jwt(1), 'refresh-token': 'once' });
    const yaml = `# mine\nusers:\n- name: u\n  user:\n    auth-provider:\n      name: oidc\n      config:\n${lines.map(([key, value]) => `        ${key}: ${value}\n`).join('')}`;
    const json = kubeconfig({ server: api.url }, user({ 'refresh-token': 'once' }));
    const dir = t.testdir({ yaml, json, spent: kubeconfig({ server: api.url }, user({ 'refresh-token': 'spent' })) });
    const paths = [join(dir, 'yaml'), join(dir, 'json')];

    for (const _ of ['renews', 'reads the file']) t.equal(await authorizationBy(paths), `Bearer ${fresh}`);
    const form = 'grant_type=refresh_token&refresh_token=once';
    t.strictSame(posts, [`Basic bWU6cw== ${form}`, `undefined ${form}&client_id=me&client_secret=s`]);
    t.equal(readFileSync(join(dir, 'yaml'), 'utf8'), yaml.replace(jwt(1), `"${fresh}"`).replace('once', '"007"'));
    t.equal(statSync(join(dir, 'yaml')).mode & 0o777, 0o600);
    t.equal(readFileSync(join(dir, 'json'), 'utf8'), json);

    t.equal(await authorizationBy([join(dir, 'json')]), `Bearer ${fresh}`);
    const saved = kubeconfig({ server: api.url }, user({ 'refresh-token': '007', 'id-token': fresh }));
    t.strictSame(JSON.parse(readFileSync(join(dir, 'json'), 'utf8')), JSON.parse(saved), 'JSON stays JSON');
    await t.rejects(authorizationBy([join(dir, 'spent')]), { message: /token: answered 400: invalid_grant$/ });
    t.strictSame(readdirSync(dir).sort(), ['json', 'spent', 'yaml'], 'no lock is left');
  },
);

void t.test('the auth provider oidc uses the tokens that kubectl has saved since the start', async (t) => {
  const issuer = await serve(t, (request, response) => {
    void text(request).then((body) => {
      if (request.method === 'GET') return response.end(JSON.stringify({ token_endpoint: `${issuer.url}/token` }));
      if (!body.includes('refresh_token=next')) return response.writeHead(400).end('invalid_grant');
      return response.end(JSON.stringify({ id_token: jwt(4e9) }));
    });
  });
  const path = join(t.testdir(), 'config');
  const write = (more: object): void => {
    const config = { 'idp-issuer-url': issuer.url, 'client-id': 'me', 'id-token': jwt(1), ...more };
    writeFileSync(path, kubeconfig({ server: issuer.url }, { 'auth-provider': { name: 'oidc', config } }));
  };
  const tokenAfter = async (saved: object): Promise<string | undefined> => {
    write({ 'refresh-token': 'spent' });
    const { credentials } = loadUsersCluster([path], undefined, {}).config;
    write({ 'id-token': jwt(2), ...saved });
    return credentials?.token();
  };
  t.equal(await tokenAfter({ 'id-token': jwt(5e9) }), jwt(5e9));
  t.equal(await tokenAfter({ 'refresh-token': 'next' }), jwt(4e9));
  await t.rejects(tokenAfter({ 'refresh-token': 'next', 'client-id': 'other' }), { message: /invalid_grant$/ });
});

void t.test('an unusable kubeconfig is refused with an error that names the problem', async (t) => {
  const path = join(t.testdir(), 'config');
  const cases: [user: object, message: RegExp][] = [
    [{ 'auth-provider': { name: 'gcp' } }, /no auth-provider "gcp"; use exec with gke-gcloud-auth-plugin$/],
    [{ 'auth-provider': { name: 'oidc' } }, /needs idp-issuer-url and client-id$/],
    [{ tokenFile: '/dev/zero' }, /has more than 16 MiB$/],
  ];
  for (const [user, message] of cases) {
    writeFileSync(path, kubeconfig({ server: 'https://api.test' }, user));
    t.throws(() => loadUsersCluster([path], undefined, {}), { name: 'KubeconfigError', message });
  }
  t.throws(() => loadUsersCluster(['/dev/zero']), { message: /has more than 16 MiB$/ });
  t.throws(() => parseKubeconfig('- a\n'.repeat(200_000), 'f'), { message: /document is too long/ });
});
