import { Readable } from 'node:stream';
import t from 'tap';
import { wrongTypeFaults } from '../../testing/wrong-types.ts';
import { choosePlatform, parseDescription, parseManifest } from './manifest.ts';
import { authorizationFor } from './registry/authorization.ts';
import { userLogin } from './registry/docker-login.ts';
import type { Http } from './registry/http.ts';

const digest = `sha256:${'a'.repeat(64)}`;
const platform = { os: 'linux', architecture: 'arm64', variant: 'v8' };
const bytesOf = (value: unknown): Buffer => Buffer.from(JSON.stringify(value));

void t.test('in an image index, a wrong type is an error and null counts as absent', async (t) => {
  const use = (index: unknown) => {
    const parsed = parseManifest(bytesOf(index));
    return 'manifests' in parsed && choosePlatform(parsed.manifests, platform, 'a');
  };
  const manifests = [{ mediaType: 'm', digest, size: 1, platform, annotations: { a: 'b' } }];
  t.strictSame(await wrongTypeFaults({ manifests }, use, { maps: ['annotations'] }), []);
});

void t.test('in an image config, a wrong type is an error and null counts as absent', async (t) => {
  const command = { User: '1', Env: ['A=b'], Entrypoint: ['sh'], Cmd: ['-c'], WorkingDir: '/', StopSignal: 'SIGINT' };
  const maps = { Volumes: { '/a': {} }, ExposedPorts: { '80/tcp': {} }, Labels: { a: 'b' } };
  const valid = { ...platform, config: { ...command, ...maps }, rootfs: { diff_ids: [digest] } };
  const use = (value: unknown) => parseDescription(bytesOf(value));
  t.strictSame(use(valid).config, valid.config);
  t.strictSame(await wrongTypeFaults(valid, use, { maps: Object.keys(maps) }), []);
  const stored = parseDescription(bytesOf({ ...valid, config: { Cmd: 'sh' } }), { isStored: true });
  t.strictSame(stored.diffIds, [digest], 'an image that an earlier release stored stays readable');
});

void t.test('in a registry’s token answer, a wrong type is an error and null counts as absent', async (t) => {
  const use = (answer: unknown) => {
    const get = () => Promise.resolve({ statusCode: 200, body: Readable.from([bytesOf(answer)]) });
    const challenge = { scheme: 'bearer', parameters: { realm: 'https://auth.test' } };
    return authorizationFor({ get } as unknown as Http, challenge, 'a', undefined);
  };
  for (const valid of [{ token: 't' }, { access_token: 't' }]) t.strictSame(await wrongTypeFaults(valid, use), []);
});

void t.test('in Docker’s configuration, a wrong type gives no login and null counts as absent', async (t) => {
  const HOME = t.testdir();
  const use = async (config: unknown) => {
    const login = await userLogin('a.test', 'b', { HOME, DOCKER_AUTH_CONFIG: JSON.stringify(config) });
    if (login?.auth === undefined) throw new Error('no login');
    return login.auth;
  };
  const auths = { 'a.test': { auth: 'YTpi', identitytoken: 'i', registrytoken: 'r' } };
  t.strictSame(await wrongTypeFaults({ auths }, use, { maps: ['auths'] }), []);
});
