import { mkdtempSync, rmSync, writeFileSync } from 'node:fs';
import { tmpdir } from 'node:os';
import { join } from 'node:path';
import t from 'tap';
import { targetOfKubeconfig } from './target-of-kubeconfig.ts';

void t.test('targetOfKubeconfig reads the server URL and the credentials from a kubeconfig', (t) => {
  const folder = mkdtempSync(join(tmpdir(), 'kuorum-webhook-'));
  t.teardown(() => rmSync(folder, { recursive: true, force: true }));
  const path = join(folder, 'config');
  writeFileSync(join(folder, 'token'), 'secret\n');
  const write = (more: string, login = 'tokenFile: token'): void => {
    const cluster = `clusters: [{name: k, cluster: {server: "https://127.0.0.1:1/ask"${more}}}]`;
    const user = `users: [{name: u, user: {${login}}}]`;
    const context = 'contexts: [{name: c, context: {cluster: k, user: u}}]\ncurrent-context: c';
    writeFileSync(path, [cluster, user, context].join('\n'));
  };
  write('');
  const { url, identity } = targetOfKubeconfig('some-flag', path);
  t.equal(url, 'https://127.0.0.1:1/ask');
  t.strictSame(identity?.(), { authorization: 'Bearer secret' });
  write('', 'username: a, password: b');
  t.strictSame(targetOfKubeconfig('some-flag', path).identity?.(), { authorization: 'Basic YTpi' });
  write(', proxy-url: "http://127.0.0.1:2"');
  t.throws(() => targetOfKubeconfig('some-flag', path), { message: /^--some-flag: .*proxy-url is not supported/ });
  t.end();
});
