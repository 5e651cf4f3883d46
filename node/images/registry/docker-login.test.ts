import { chmod, writeFile } from 'node:fs/promises';
import { join } from 'node:path';
import t from 'tap';
import { userLogin } from './docker-login.ts';

void t.test('userLogin finds the logins of Docker and Podman', async (t) => {
  const config = {
    auths: {
      'https://index.docker.io/v1/': { auth: 'aHVi' },
      'https://ghcr.io/v2/': { auth: 'Z2hjcg==' },
      'quay.io': { auth: 'cXVheQ==' },
      'quay.io/team': { identitytoken: 'team' },
      'helped.test': {},
    },
    credHelpers: { 'helped.test': 'test', 'unknown.test': 'test', 'absent.test': 'none' },
  };
  const root = t.testdir({ '.docker': { 'config.json': JSON.stringify(config) }, bin: {} });
  const helper = join(root, 'bin', 'docker-credential-test');
  const script = `#!/bin/sh
read server
[ "$server" = helped.test ] || { echo 'credentials not found in native keychain'; exit 1; }
echo '{"ServerURL":"helped.test","Username":"<token>","Secret":"s3"}'
`;
  await writeFile(helper, script);
  await chmod(helper, 0o755);
  const { PATH } = process.env;
  process.env['PATH'] = `${join(root, 'bin')}:${PATH}`;
  t.teardown(() => void (process.env['PATH'] = PATH));
  const cases: [string, string, object | undefined][] = [
    ['docker.io', 'library/nginx', { auth: 'aHVi' }],
    ['ghcr.io', 'a/b', { auth: 'Z2hjcg==' }],
    ['quay.io', 'other/app', { auth: 'cXVheQ==' }],
    ['quay.io', 'team/app', { identityToken: 'team' }],
    ['helped.test', 'app', { identityToken: 's3' }],
    ['unknown.test', 'app', undefined],
    ['absent.test', 'app', undefined],
    ['other.test', 'app', undefined],
  ];
  for (const [registry, repository, auth] of cases) {
    const found = await userLogin(registry, repository, { HOME: root });
    t.strictSame(found?.auth, auth, `${registry}/${repository}`);
  }
  const noteOf = async (registry: string) => (await userLogin(registry, 'app', { HOME: root }))?.note;
  t.equal(await noteOf('unknown.test'), undefined);
  t.match(await noteOf('absent.test'), /^docker-credential-none failed: .*ENOENT/);
  const variable = JSON.stringify({ auths: { 'quay.io': { auth: 'dmFy' } } });
  const found = await userLogin('quay.io', 'app', { HOME: root, DOCKER_AUTH_CONFIG: variable });
  t.strictSame(found, { note: 'with the login in DOCKER_AUTH_CONFIG', auth: { auth: 'dmFy' } });
  t.strictSame(await userLogin('other.test', 'app', { HOME: root, DOCKER_AUTH_CONFIG: 'no JSON' }), {
    note: 'DOCKER_AUTH_CONFIG is ignored: it is not JSON',
    auth: undefined,
  });
});

void t.test('userLogin accepts a byte order mark, and names an invalid file without quoting it', async (t) => {
  const login = async (text: string) => {
    const root = t.testdir({ 'config.json': text });
    const found = await userLogin('quay.io', 'app', { HOME: root, DOCKER_CONFIG: root });
    return found && { ...found, note: found.note.replace(`${root}/`, '') };
  };
  t.match(await login('\uFEFF{"auths":{"quay.io":{"auth":"c2VjcmV0"}}}\r\n'), { auth: { auth: 'c2VjcmV0' } });
  t.equal(await login('\n'), undefined);
  const plain = { username: 'u', password: 'p' };
  t.strictSame((await login(JSON.stringify({ auths: { 'quay.io': plain } })))?.auth, plain);
  t.strictSame(await login('{"auths": c2VjcmV0}'), { note: 'config.json is ignored: it is not JSON', auth: undefined });
  t.strictSame(await login('{"auths":{"ghcr.io":"c2VjcmV0"}}'), {
    note: 'config.json is ignored: auths.ghcr.io must be a map',
    auth: undefined,
  });
});

void t.test('userLogin names a file that it cannot read', async (t) => {
  const root = t.testdir({ 'config.json': {} });
  const found = await userLogin('quay.io', 'app', { HOME: root, DOCKER_CONFIG: root });
  t.match(found?.note, /config\.json is ignored: EISDIR/);
});
