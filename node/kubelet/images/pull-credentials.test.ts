import t from 'tap';
import { wrongTypeFaults } from '../../../testing/wrong-types.ts';
import type { Secret } from '../../../api/types/core-v1.ts';
import { credentialsFor, matchesWildcards, repositoryOf } from './pull-credentials.ts';

const base64 = (text: string): string => Buffer.from(text).toString('base64');
const login = (user: string) => ({ auth: base64(`${user}:p:w`) });
const secret = (auths: object): Secret => ({ data: { '.dockerconfigjson': base64(JSON.stringify({ auths })) } });
const users = (image: string, ...secrets: Secret[]) => credentialsFor(image, secrets).map(({ username }) => username);

void t.test('repositoryOf gives an image its full name', (t) => {
  const names = {
    nginx: 'docker.io/library/nginx',
    'nginx:1.27': 'docker.io/library/nginx',
    'docker.io/nginx': 'docker.io/library/nginx',
    'index.docker.io/a/b:c': 'docker.io/a/b',
    'a/b@sha256:00': 'docker.io/a/b',
    'localhost/a': 'localhost/a',
    'MyRegistry/a:1': 'MyRegistry/a',
    'host:5000/a/b:1@sha256:00': 'host:5000/a/b',
  };
  for (const [image, name] of Object.entries(names)) t.equal(repositoryOf(image), name);
  t.end();
});

const cases: [server: string, image: string, matches: boolean][] = [
  ['ghcr.io', 'ghcr.io/a/b', true],
  ['https://ghcr.io', 'ghcr.io/a/b', true],
  ['https://ghcr.io/v2/', 'ghcr.io/a/b', true],
  ['http://ghcr.io/', 'ghcr.io/a/b:1', true],
  ['ghcr.io', 'ghcr.io:443/a', false],
  ['host:5000', 'host:5000/a', true],
  ['host:5000', 'host:5001/a', false],
  ['ghcr.io/a', 'ghcr.io/a/b', true],
  ['ghcr.io/a/b', 'ghcr.io/a/c', false],
  ['*.example.com', 'eu.example.com/a', true],
  ['*.example.com', 'example.com/a', false],
  ['*.example.com', 'a.eu.example.com/a', false],
  ['*.*.example.com', 'a.eu.example.com/a', true],
  ['eu-*.example.com', 'eu-1.example.com/a', true],
  ['eu-?.example.com:5000/team', 'eu-1.example.com:5000/team/a', true],
  ['https://index.docker.io/v1/', 'nginx', true],
  ['https://index.docker.io/v1/', 'docker.io/a/b', true],
  ['docker.io', 'a/b', true],
  ['docker.io/library', 'nginx', true],
  ['https://index.docker.io/v1/', 'ghcr.io/a', false],
];
for (const [server, image, matches] of cases) {
  void t.test(`credentials for ${server} are ${matches ? '' : 'not '}used to pull ${image}`, (t) => {
    t.strictSame(users(image, secret({ [server]: login('me') })), matches ? ['me'] : []);
    t.end();
  });
}

void t.test('all matching credentials are tried, the most specific first', (t) => {
  const first = secret({ 'ghcr.io': login('all'), 'ghcr.io/a': login('team'), 'quay.io': login('other') });
  const second = secret({ 'ghcr.io': login('all, new'), '*.io': login('any') });
  t.strictSame(users('ghcr.io/a/b', first, second), ['team', 'all', 'all, new', 'any']);
  t.end();
});

void t.test('both formats of a pull secret are read, and the credentials omit the server address', (t) => {
  const old: Secret = {
    data: { '.dockercfg': base64(JSON.stringify({ 'ghcr.io': { username: 'u', password: 'p' } })) },
  };
  t.strictSame(credentialsFor('ghcr.io/a', [old]), [{ username: 'u', password: 'p' }]);
  t.strictSame(credentialsFor('ghcr.io/a', [secret({ 'ghcr.io': { username: 'x', ...login('me') } })]), [
    { username: 'me', password: 'p:w' },
  ]);
  t.strictSame(credentialsFor('ghcr.io/a', [{}, secret({})]), []);
  t.end();
});

void t.test('errors about an invalid pull secret do not show its content', (t) => {
  const broken = { metadata: { name: 's' }, data: { '.dockerconfigjson': base64('{"auths": hidden}') } };
  const message = 'pull secret "s": .dockerconfigjson is not valid JSON';
  t.throws(() => credentialsFor('a', [broken]), { message });
  t.throws(() => users('a/b', secret({ 'docker.io': { auth: base64('hidden') } })), /^((?!hidden).)*$/s);
  t.end();
});

void t.test('matchesWildcards handles * and ?, and does not hang on a pattern with 1000 stars', (t) => {
  t.ok(matchesWildcards('a*c?e*', 'abbcdef'));
  t.notOk(matchesWildcards('a*c', 'abcd'));
  t.notOk(matchesWildcards(`${'*a'.repeat(1000)}b`, 'a'.repeat(5000)));
  t.end();
});

void t.test('in a pull secret, a wrong type is an error and null counts as absent', async (t) => {
  const use = (config: unknown) =>
    credentialsFor('a.test/b', [{ data: { '.dockerconfigjson': btoa(JSON.stringify(config)) } }]);
  const auths = { 'a.test': { username: 'a', password: 'b', auth: btoa('a:b') } };
  t.strictSame(await wrongTypeFaults({ auths }, use, { maps: ['auths'] }), []);
});
