import { join } from 'node:path';
import t from 'tap';
import { hostsFor } from './hosts-file.ts';
import { endpointsOf } from './settings.ts';

void t.test('hosts.toml is parsed as in containerd', async (t) => {
  const full = `
server = "https://docker.io"
capabilities = ["pull", "resolve"]
dial_timeout = "1.5s"
[header]
  x-team = ["a", "b"]
[host."https://pull-only.test"]
  capabilities = ["pull"]
[host."http://mirror.test:5000/cache"]
  ca = "ca.crt"
  client = [["client.cert", "client.key"], ["both.pem", ""]]
  skip_verify = true
[host."own-path.test/api"]
  override_path = true
`;
  const pems = { 'ca.crt': 'CA', 'client.cert': 'CERT', 'client.key': 'KEY', 'both.pem': 'BOTH' };
  const root = t.testdir({
    user: { 'docker.io': { 'hosts.toml': full, ...pems }, broken: { 'hosts.toml': 'server = ' } },
    machine: {
      'docker.io': { 'hosts.toml': 'server = "https://never.test"' },
      'port.test_5000_': { 'hosts.toml': 'server = "http://port.test:5000/v2"' },
      'certs.test': pems,
      _default: { 'hosts.toml': '[host."https://all.test"]' },
    },
  });
  const folders = [join(root, 'none'), join(root, 'user'), join(root, 'machine')];
  const addresses = async (registry: string, digest?: string): Promise<string[]> =>
    endpointsOf({ registry, digest }, await hostsFor(registry, folders)).map(
      ({ base, namespace }) => base.href + (namespace === undefined ? '' : ` for ${namespace}`),
    );
  const byTag = [
    'http://mirror.test:5000/cache/v2/ for docker.io',
    'https://own-path.test/api/ for docker.io',
    'https://registry-1.docker.io/v2/',
  ];
  t.strictSame(await addresses('docker.io'), byTag);
  t.strictSame(await addresses('docker.io', 'sha256:1'), ['https://pull-only.test/v2/ for docker.io', ...byTag]);
  t.strictSame(await addresses('port.test:5000'), ['http://port.test:5000/v2/']);
  t.strictSame(await addresses('other.test'), ['https://all.test/v2/ for other.test', 'https://other.test/v2/']);
  const { mirrors, server } = await hostsFor('docker.io', folders);
  t.hasStrict(server, { connectTimeoutMs: 1500, headers: { 'x-team': 'a, b' } });
  const pairs = [
    { cert: 'CERT', key: 'KEY' },
    { cert: 'BOTH', key: 'BOTH' },
  ];
  t.hasStrict(mirrors[1], { ca: ['CA'], skipsVerification: true, clientCertificates: pairs });
  t.hasStrict((await hostsFor('certs.test', folders)).server, { ca: ['CA'], clientCertificates: pairs.slice(0, 1) });
  await t.rejects(hostsFor('broken', folders), { code: 'invalid', message: /broken\/hosts\.toml: / });
});

void t.test('a syntax error names its line without quoting hosts.toml, which may have passwords', async (t) => {
  const root = t.testdir({ 'r.test': { 'hosts.toml': '[header]\nauthorization = "Basic c2VjcmV0"\nx = y\n' } });
  const message = await hostsFor('r.test', [root]).catch(String);
  t.notMatch(message, 'c2VjcmV0');
  t.match(message, /hosts\.toml: .* in line 3$/);
});

void t.test('missing certificate files cause an error, and no unhandled rejection', async (t) => {
  const root = t.testdir({ 'r.test': { 'hosts.toml': 'ca = "ca.crt"\nclient = "client.pem"\n' } });
  await t.rejects(hostsFor('r.test', [root]), { code: 'invalid', message: /ENOENT/ });
});

void t.test('a failed read of a registry’s folder is an error, because a pull would bypass its mirrors', async (t) => {
  const root = t.testdir({ 'r.test': t.fixture('symlink', 'r.test') });
  await t.rejects(hostsFor('r.test', [root]), { code: 'invalid', message: /ELOOP/ });
});
