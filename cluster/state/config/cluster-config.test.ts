import { mkdtempSync, readFileSync, rmSync, writeFileSync } from 'node:fs';
import { homedir, tmpdir } from 'node:os';
import { join } from 'node:path';
import t from 'tap';
import { loadDescription, parseClusterConfig } from './cluster-config.ts';

const refusals: Readonly<Record<string, [string, RegExp]>> = {
  'an unknown key (its line and the valid keys are shown)': [
    'replicas: 3\nreplica: 5\n',
    /^c\.yaml:2: unknown key "replica"; valid keys: name, /,
  ],
  'an unknown nested key': [
    'nodes:\n  number: 2\n',
    /^c\.yaml:2: unknown key "nodes\.number"; valid keys: count, groups, runtime, offline, /,
  ],
  'an even number of replicas': ['replicas: 4', /^c\.yaml:1: replicas must be one of 1, 3, 5, 7 .*, not 4$/],
  'a word instead of a number': [
    '\n\nport: http',
    /^c\.yaml:3: port must be a whole number from 1024 to 65000, not "http"$/,
  ],
  'a number without unit for a duration': [
    'timeouts:\n  heartbeat: 100',
    /^c\.yaml:2: timeouts\.heartbeat must be a duration such as 100ms/,
  ],
  'an election timeout too close to the heartbeat': [
    'timeouts:\n  heartbeat: 500ms\n',
    /at least 5 times timeouts\.heartbeat/,
  ],
  'a typo in a key (the correct key is suggested)': [
    'replcas: 3',
    /unknown key "replcas"; .* \(did you mean replicas\?\)$/,
  ],
  'a key given twice in different case': ['port: 7000\nPort: 8000', /^c\.yaml:2: Map keys must be unique/],
  'an invalid range': ['network: {podCidr: 10.300.0.0/16}', /podCidr must be an IPv4 range/],
  'a range with a mask that is too long': [
    'network: {podCidr: "fd00::/129"}',
    /network\.podCidr must be an IPv4 range/,
  ],
  'two ranges of one family': [
    'network: {serviceCidr: "fd00::/112,fd01::/112"}',
    /^c\.yaml:1: network\.serviceCidr has two IPv6 ranges \(fd00::\/112, fd01::\/112\): a second one must be of the other/,
  ],
  'three ranges': [
    'network: {podCidr: [10.1.0.0/16, "fd00::/56", "fd01::/56"]}',
    /network\.podCidr has 3 ranges, not one or two/,
  ],
  'an IPv4-mapped IPv6 range': ['network: {podCidr: "::ffff:10.1.0.0/112"}', /network\.podCidr must be an IPv4 range/],
  'an invalid shared port': ['network: {sharedPorts: [5432, 70000]}', /sharedPorts must be a list of TCP ports/],
  'the nameserver’s port among the shared ones': ['network: {sharedPorts: 53}', /sharedPorts cannot have 53/],
  'a scalar instead of a map': ['nodes: 3', /^c\.yaml:1: nodes must be a map with keys such as count$/],
  'a list as the whole file': ['- a\n- b', /expected keys with values/],
  'broken YAML': ['replicas: [3\nport: 1', /^c\.yaml:2: /],
  'an alias without an anchor': ['port: 7000\nname: *main', /^c\.yaml:2: the alias \*main has no anchor/],
  'a key given twice': ['port: 7000\nport: 8000', /^c\.yaml:2: Map keys must be unique/],
  'a value that is not among the choices': [
    'nodes: {offline: never}',
    /nodes\.offline must be simulate or wait, not "never"$/,
  ],
  'a runtime that is not a socket': ['nodes:\n  runtime: docker', /runtime must be auto, oci, simulated or a socket/],
};

for (const [name, [source, message]] of Object.entries(refusals)) {
  void t.test(`cluster.yaml with ${name} is refused`, (t) => {
    t.throws(() => parseClusterConfig(source, 'c.yaml'), { message });
    t.end();
  });
}

void t.test('quotes and letter case do not change a value’s meaning', (t) => {
  const plain = parseClusterConfig('replicas: 1\nname: "007"\nnodes: {runtime: auto}\ntimeouts: {lease: 60s}', 'c');
  const other = parseClusterConfig('Replicas: "1"\nNAME: 007\nnodes: {Runtime: Auto}\ntimeouts: {lease: 0m60s}', 'c');
  t.strictSame(other, plain);
  t.hasStrict(parseClusterConfig('nodes: {runtime: simulated, offline: Wait}', 'c').nodes, {
    runtime: 'embedded',
    offline: 'wait',
  });
  t.equal(parseClusterConfig('nodes: {runtime: /run/x.sock}', 'c').nodes.runtime, 'unix:///run/x.sock');
  t.strictSame(parseClusterConfig('tls: {extraNames: [a.b, 10.0.0.1]}', 'c').tls.extraNames, ['a.b', '10.0.0.1']);
  t.end();
});

void t.test('cluster.yaml may have Windows or old Mac line endings, and ~ is the home folder', (t) => {
  const dir = mkdtempSync(join(tmpdir(), 'kuorum-config-'));
  t.teardown(() => rmSync(dir, { recursive: true, force: true }));
  const file = join(dir, 'c.yaml');
  writeFileSync(file, '\ufeff# mine\rreplicas: 5\rdataDir: ~/clusters/a\r', 'utf16le');
  t.match(loadDescription(file).config, { replicas: 5, dataDir: join(homedir(), 'clusters', 'a') });
  t.end();
});

void t.test('the cluster.yaml of this repository contains only default values', (t) => {
  t.strictSame(
    parseClusterConfig(readFileSync('cluster.yaml', 'utf8'), 'cluster.yaml'),
    parseClusterConfig('', 'empty'),
  );
  t.end();
});

void t.test('durations are converted to milliseconds', (t) => {
  const config = parseClusterConfig(
    'timeouts: {heartbeat: 50ms, election: 2s}\nnodes: {runtime: "unix:///run/x.sock"}',
    'c',
  );
  t.hasStrict(config, {
    timeouts: { heartbeat: 50, election: 2000 },
    nodes: { runtime: 'unix:///run/x.sock', count: 2 },
  });
  t.end();
});

void t.test('huge or malicious files are refused with a short message', (t) => {
  const lines = (line: (i: number) => string): string => Array.from({ length: 30_000 }, (_, i) => line(i)).join('\n');
  const cases: [name: string, text: string, message: RegExp][] = [
    ['many keys', lines((i) => `k${i}: 1`), /^f:1: unknown key "k0"/],
    ['many aliases', `dataDir: &a x\nreplicas:\n${lines(() => '- *a')}`, /^f:3: replicas must.{1,500}$/],
    ['many errors', lines(() => '{}]'), /^f:1: Unexpected/],
    ['deep', '['.repeat(1000) + ']'.repeat(1000), /^f:1: /],
    ['two documents', 'replicas: 1\n---\nreplicas: 3\n', /^f:2: the file has several documents/],
  ];
  for (const [name, text, message] of cases) t.throws(() => parseClusterConfig(text, 'f'), { message }, name);
  t.throws(() => loadDescription('/dev/zero'), { message: /^\/dev\/zero: the file has more than 1 MiB$/ });
  t.end();
});

void t.test('a file with only `---` and comments has the defaults', (t) => {
  t.strictSame(parseClusterConfig('---\n# replicas: 5\n', 'c'), parseClusterConfig('', 'c'));
  t.end();
});
