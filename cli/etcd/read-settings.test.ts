import { mkdtempSync, rmSync, writeFileSync } from 'node:fs';
import { tmpdir } from 'node:os';
import { join } from 'node:path';
import t from 'tap';
import { etcdFlags, olderGates, olderNames } from './etcd-flags.ts';
import { featureGates, foreignFlags } from './foreign-flags.ts';
import { memberSettings, parseInitialCluster } from './member-settings.ts';
import { readSettings } from './read-settings.ts';

type Teardown = { teardown(fn: () => unknown): unknown };

function fileWith(t: Teardown, content: string): string {
  const folder = mkdtempSync(join(tmpdir(), 'kuorum-flags-'));
  t.teardown(() => rmSync(folder, { recursive: true, force: true }));
  const path = join(folder, 'etcd.yaml');
  writeFileSync(path, content);
  return path;
}

void t.test('flags are parsed as Go parses them', (t) => {
  const { values, given } = readSettings(
    ['-name', 'm1', '--data-dir=/d=1', '--client-cert-auth', '-strict-reconfig-check=false', '--initial-cluster='],
    {},
  );
  t.equal(values.text('name'), 'm1');
  t.equal(values.text('data-dir'), '/d=1');
  t.equal(values.boolean('client-cert-auth'), true);
  t.equal(values.boolean('strict-reconfig-check'), false);
  t.equal(values.optional('initial-cluster'), undefined);
  t.equal(values.number('max-txn-ops'), 128, 'an omitted flag has its default');
  t.strictSame([...given].sort(), ['client-cert-auth', 'data-dir', 'initial-cluster', 'name', 'strict-reconfig-check']);
  t.equal(readSettings(['--name', 'a', '--name', 'b'], {}).values.text('name'), 'b', 'the last one wins');
  t.end();
});

const refusals: readonly [string, readonly string[], RegExp][] = [
  ['an unknown flag', ['--nmae', 'x'], /unknown option '--nmae' \(did you mean --name\?\)/],
  ['a positional argument', ['--pre-vote', 'true'], /'true' is not a valid flag/],
  ['an etcd subcommand', ['grpc-proxy', 'start'], /etcd grpc-proxy is not supported by Kuorum/],
  ['no value', ['--name'], /flag needs an argument: --name/],
  ['an invalid number', ['--max-txn-ops=many'], /invalid argument "many" for "--max-txn-ops"/],
  ['a negative number', ['--max-txn-ops=-1'], /--max-txn-ops must be at least 0, not -1/],
  ['a duration without unit', ['--corrupt-check-time=5'], /invalid argument "5" for "--corrupt-check-time"/],
  ['an invalid boolean', ['--client-cert-auth=maybe'], /true or false/],
  ['a value that is not among the choices', ['--initial-cluster-state=old'], /must be one of new, existing, not "old"/],
  ['discovery', ['--discovery=https://d'], /--discovery=https:\/\/d is not supported by Kuorum: .*--initial-cluster/],
  ['no pre-vote', ['--pre-vote=false'], /--pre-vote=false is not supported/],
  ['the v2 API', ['--enable-v2'], /--enable-v2=true is not supported/],
  ['an unsupported feature gate', ['--feature-gates=LeaseCheckpoint=true'], /LeaseCheckpoint=true is not supported/],
  ['an unknown feature gate', ['--feature-gates=Foo=true'], /unrecognized feature gate: Foo/],
  ['old and new flag name', ['--corrupt-check-time=5m', '--experimental-corrupt-check-time=5m'], /Use only --corrupt-/],
  [
    'a heartbeat too slow for the timeout',
    ['--heartbeat-interval=300'],
    /--election-timeout\[1000ms\] should be at least as 5 times/,
  ],
  ['an excessive election timeout', ['--election-timeout=60000'], /is too long, and should be set less than 50000ms/],
  ['a host name in a listen URL', ['--listen-peer-urls=http://example.com:1'], /expected IP in URL for binding/],
  [
    'a listen URL without an advertise URL',
    ['--listen-client-urls=http://127.0.0.1:1'],
    /--advertise-client-urls is required when/,
  ],
  ['a URL without a port', ['--listen-peer-urls=http://127.0.0.1'], /does not have the form "host:port": http/],
  ['a URL with a path', ['--initial-advertise-peer-urls=http://a:1/'], /URL must not contain a path: http:\/\/a:1\//],
  ['a URL without a host', ['--listen-peer-urls=http://:1'], /^--listen-peer-urls: /],
  ['a URL without a scheme', ['--advertise-client-urls=127.0.0.1:1'], /URL scheme must be http, https, unix, or unixs/],
  ['a URL twice in a cluster', ['--initial-cluster=a=http://a:1,b=http://a:1'], /duplicate url http:\/\/a:1/],
  ['a missing config file', ['--config-file=/none.yaml'], /--config-file \/none\.yaml: ENOENT/],
];

void t.test('invalid and unsupported flags are refused with an error that names them', (t) => {
  for (const [name, args, message] of refusals) {
    t.throws(() => memberSettings(readSettings(args, {})), { name: 'UserError', message }, name);
  }
  t.end();
});

void t.test('booleans and numbers accept Go’s syntax, and lists may contain spaces', (t) => {
  for (const word of ['1', 't', 'T', 'TRUE', 'true', 'True']) {
    t.equal(readSettings([], { ETCD_CLIENT_CERT_AUTH: word }).values.boolean('client-cert-auth'), true, word);
  }
  for (const word of ['0', 'f', 'F', 'FALSE', 'false', 'False']) {
    t.equal(readSettings([`--strict-reconfig-check=${word}`], {}).values.boolean('strict-reconfig-check'), false, word);
  }
  t.doesNotThrow(() => readSettings(['--pre-vote=1', '--feature-gates=CompactHashCheck=T'], {}));
  const numbers = { '0x10': 16, '0b101': 5, '0o17': 15, '017': 15, '1_000': 1000, '+7': 7, '0': 0 };
  for (const [text, value] of Object.entries(numbers)) {
    t.equal(readSettings([`--max-txn-ops=${text}`], {}).values.number('max-txn-ops'), value, text);
  }
  for (const text of ['1__0', '08', '1e3', '0x', ' 5']) {
    t.throws(() => readSettings([`--max-txn-ops=${text}`], {}), /a whole number is expected/, text);
  }
  const a = 'http://127.0.0.1:1';
  const b = 'unixs:///run/s';
  const urls = [`--listen-client-urls=${a}, ${b},HTTP://127.0.0.1:1`, `--advertise-client-urls= ${a}`];
  const cluster = ['--name=a', `--initial-cluster=a= ${a}, b=${b}`, `--initial-advertise-peer-urls=${a}`];
  const options = memberSettings(readSettings([...urls, ...cluster], {}));
  t.strictSame(options.listenClientUrls, [a, b], 'each URL once');
  t.strictSame({ ...options.initialCluster }, { a: [a], b: [b] });
  t.end();
});

void t.test('flags without effect are accepted, and the log says why', (t) => {
  const { notices } = readSettings(['--max-wals=3', '--backend-batch-interval=10ms', '--log-format=json'], {});
  t.match(
    notices.map(({ text }) => text),
    [/--max-wals has no effect: /, /--backend-batch-interval has no effect: /],
  );
  t.throws(() => readSettings(['--max-wals=some'], {}), /invalid argument "some" for "--max-wals"/);
  t.end();
});

void t.test('flag names of etcd 3.4 and 3.5 still work', (t) => {
  const { values, notices } = readSettings(
    ['--experimental-corrupt-check-time=5m', '--experimental-initial-corrupt-check=false', '--debug'],
    {},
  );
  t.equal(values.number('corrupt-check-time'), 300_000);
  t.equal(values.text('feature-gates'), 'InitialCorruptCheck=false');
  t.equal(values.text('log-level'), 'debug');
  t.match(notices.map(({ text }) => text).join('\n'), /--experimental-corrupt-check-time is now --corrupt-check-time/);
  t.end();
});

void t.test('environment variables set flags; giving both a flag and its variable is refused', (t) => {
  const environment = { ETCD_NAME: 'm2', ETCD_CLIENT_CERT_AUTH: 'true', ETCD_PORT: '7', ETCDCTL_API: '3' };
  const { values, given, notices } = readSettings(['--data-dir=/d'], environment);
  t.equal(values.text('name'), 'm2');
  t.equal(values.boolean('client-cert-auth'), true);
  t.ok(given.has('name'));
  t.hasStrict(notices, [{ level: 'warn', text: 'unrecognized environment variable ETCD_PORT' }]);
  t.equal(notices.length, 1);
  t.throws(() => readSettings(['--name=m1'], environment), /ETCD_NAME is shadowed by the flag --name/);
  t.throws(() => readSettings([], { ETCD_MAX_TXN_OPS: 'x' }), /invalid argument "x" for "--max-txn-ops"/);
  t.end();
});

const file = `
name: m3
data-dir:
listen-client-urls: https://127.0.0.1:1,https://127.0.0.1:2
advertise-client-urls: https://127.0.0.1:1
auto-compaction-mode: periodic
auto-compaction-retention: "1"
watch-progress-notify-interval: 600000000000
warning-apply-duration: 50ms
max-wals: 5
cors:
discovery:
discovery-fallback: proxy
log-outputs: [stderr]
cipher-suites: [
  TLS_ECDHE_RSA_WITH_AES_128_GCM_SHA256,
  TLS_ECDHE_RSA_WITH_AES_256_GCM_SHA384
]
client-transport-security:
  cert-file: /c.crt
  key-file: /c.key
  client-cert-auth: true
  allowed-hostname: [a.example, b.example]
peer-transport-security:
  cert-file: /p.crt
  trusted-ca-file:
  auto-tls: false
  allowed-cn: peer
`;

void t.test('a configuration file overrides flags and environment variables', (t) => {
  const path = fileWith(t, file);
  const { values, notices } = readSettings(['--name=m1', `--config-file=${path}`], { ETCD_MAX_TXN_OPS: '7' });
  t.equal(values.text('name'), 'm3');
  t.equal(values.optional('data-dir'), undefined);
  t.strictSame(values.list('listen-client-urls'), ['https://127.0.0.1:1', 'https://127.0.0.1:2']);
  t.equal(values.number('max-txn-ops'), 128, 'the environment is ignored');
  t.equal(values.number('watch-progress-notify-interval'), 600_000, 'a plain number means nanoseconds');
  t.equal(values.number('warning-apply-duration'), 50);
  t.equal(values.text('cert-file'), '/c.crt');
  t.equal(values.boolean('client-cert-auth'), true);
  t.strictSame(values.list('client-cert-allowed-hostname'), ['a.example', 'b.example']);
  t.equal(values.text('peer-cert-file'), '/p.crt');
  t.strictSame(values.list('peer-cert-allowed-cn'), ['peer']);
  t.equal(values.list('cipher-suites').length, 2);
  t.match(notices[0], { text: /using the configuration file/, fields: { path } });
  t.equal(readSettings([], { ETCD_CONFIG_FILE: path }).values.text('name'), 'm3');
  t.end();
});

void t.test('a configuration file needs no advertise-client-urls, as in etcd', (t) => {
  const path = fileWith(t, 'listen-client-urls: http://127.0.0.1:2379');
  const options = memberSettings(readSettings(['--config-file', path], {}));
  t.strictSame(options.advertiseClientUrls, ['http://localhost:2379']);
  t.end();
});

void t.test('an unknown key in a configuration file is refused with an error that names the file and the key', (t) => {
  t.throws(() => readSettings(['--config-file', fileWith(t, 'nmae: x')], {}), /etcd\.yaml: unknown key nmae/);
  const deep = fileWith(t, 'peer-transport-security:\n  cert: x\n');
  t.throws(() => readSettings(['--config-file', deep], {}), /unknown key peer-transport-security\.cert/);
  t.throws(
    () => readSettings(['--config-file', fileWith(t, 'name: [x')], {}),
    /etcd\.yaml: yaml: line 1: Flow sequence/,
  );
  t.throws(() => readSettings(['--config-file', fileWith(t, '- a')], {}), /keys with values are expected/);
  t.end();
});

void t.test('no flag is defined twice, old names map to existing flags and gates, and defaults are valid', (t) => {
  const names = [...etcdFlags.map(({ name }) => name), ...foreignFlags.map(({ name }) => name)];
  t.strictSame(
    names.filter((name, i) => names.indexOf(name) !== i),
    [],
  );
  for (const now of Object.values(olderNames)) t.ok(names.includes(now), `${now} is a known flag`);
  for (const gate of Object.values(olderGates)) t.ok(Object.hasOwn(featureGates, gate), `${gate} is a known gate`);
  for (const { name, type, fallback } of etcdFlags) {
    if (fallback !== undefined && type !== 'boolean') t.doesNotThrow(() => readSettings([`--${name}=${fallback}`], {}));
  }
  t.end();
});

void t.test('parseInitialCluster groups the URLs by member name', (t) => {
  t.strictSame(
    { ...parseInitialCluster('a=http://h:1,a=http://h:2,b=http://h:3') },
    {
      a: ['http://h:1', 'http://h:2'],
      b: ['http://h:3'],
    },
  );
  t.throws(() => parseInitialCluster('a'), { message: /"a" is not name=URL/ });
  t.end();
});

void t.test('an empty retention turns compaction off, as in etcd', (t) => {
  t.equal(memberSettings(readSettings(['--auto-compaction-retention='], {})).autoCompaction, undefined);
  const hourOfRevisions = ['--auto-compaction-mode=revision', '--auto-compaction-retention=1h'];
  t.throws(() => memberSettings(readSettings(hourOfRevisions, {})), {
    message: /"1h" is not a number, which the mode/,
  });
  t.end();
});

void t.test('a variable from a file with Windows line endings causes a warning', async (t) => {
  const { notices } = readSettings([], { ETCD_DATA_DIR: 'd\r' });
  t.match(notices[0]?.text, /^ETCD_DATA_DIR ends with a carriage return/);
  const values = {
    LOG_LEVEL: 'info',
    INITIAL_CLUSTER_STATE: 'new',
    QUOTA_BACKEND_BYTES: '1',
    CLIENT_CERT_AUTH: 'true',
  };
  for (const [name, value] of Object.entries(values)) {
    const message = new RegExp(`^ETCD_${name} ends with a carriage return`);
    t.throws(() => readSettings([], { [`ETCD_${name}`]: `${value}\r` }), { message });
  }
});

void t.test('zeros mean what they mean in etcd', (t) => {
  const read = (...args: string[]) => memberSettings(readSettings(args, {}));
  t.equal(read('--grpc-keepalive-timeout=0s').connections?.keepAliveMs, 0);
  for (const flag of [
    '--max-concurrent-streams=0',
    '--snapshot-catchup-entries=0',
    '--warning-unary-request-duration=0s',
    '--snapshot-count=0',
    '--watch-progress-notify-interval=0s',
  ])
    t.strictSame(read(flag), read(), flag);
  t.end();
});

void t.test('a request limit that members could not exchange is lowered, with a warning', (t) => {
  const settings = readSettings(['--max-request-bytes=1000000000'], {});
  t.equal(memberSettings(settings).maxRequestBytes, 63 * 1024 * 1024);
  t.match(settings.notices, [{ level: 'warn', text: /lowered to 63 MiB/ }]);
  t.end();
});

void t.test('only feature gates without effect cause a notice', (t) => {
  const gates = '--feature-gates=FastLeaseKeepAlive=false,CompactHashCheck=true,LeaseCheckpoint=false';
  const noted = readSettings([gates], {}).notices.map(({ fields }) => fields);
  t.strictSame(noted, [{ gate: 'FastLeaseKeepAlive' }]);
  t.end();
});

void t.test('a legacy flag conflicts with --feature-gates only if both set the same gate', (t) => {
  const gatesWith = (gates: string): string =>
    readSettings(['--experimental-initial-corrupt-check=false', `--feature-gates=${gates}`], {}).values.text(
      'feature-gates',
    );
  t.equal(gatesWith('CompactHashCheck=true'), 'CompactHashCheck=true,InitialCorruptCheck=false');
  t.throws(() => gatesWith('InitialCorruptCheck=true'), /are both set/);
  t.end();
});
