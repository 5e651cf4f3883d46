/** `kuorum etcd` as an administrator uses it: certificate rotation, and etcdctl's commands for the whole cluster. */
import { readdirSync, readFileSync, writeFileSync } from 'node:fs';
import { join } from 'node:path';
import { connect } from 'node:tls';
import t from 'tap';
import type { Test } from 'tap';
import { readSettings } from '../../cli/etcd/read-settings.ts';
import { eventually } from '../../testing/eventually.ts';
import { TestCa } from '../../testing/certificates.ts';
import { startEtcd } from '../../testing/etcd-process.ts';
import { execute, freePortBlock, kuorum, type Outcome } from '../../testing/local-cluster.ts';
import { LoggedProcess } from '../../testing/logged-process.ts';
import { grpcServerFrom } from '../../store/etcd/options/grpc-server-choice.ts';
import { findPeer, skipUnlessInstalled } from '../../testing/peers.ts';
import { etcdctlWith } from '../testing/etcdctl.ts';
import { temporaryFolder } from '../../testing/temporary-folder.ts';

t.setTimeout(700_000); // only catches a hang; busy machines are slow

/** the installed etcdctl binaries, one per minor version */
const programs = ['etcdctl', 'etcdctl-3.6', 'etcdctl-3.7'].flatMap((name) => findPeer(name) ?? []);
const skip = skipUnlessInstalled('etcdctl');

class Folder {
  readonly path: string;
  constructor(t: Test) {
    this.path = temporaryFolder(t);
  }
  at(name: string): string {
    return join(this.path, name);
  }
  write(name: string, content: string): string {
    writeFileSync(this.at(name), content);
    return this.at(name);
  }
  pair(name: string, { cert, key }: { cert: string; key: string }): void {
    this.write(`${name}.crt`, cert);
    this.write(`${name}.key`, key);
  }
}

void t.test('the cluster-wide commands of etcdctl work with http:// URLs', { skip }, async (t) => {
  const cluster = await startEtcd({ program: 'kuorum', count: 3 });
  t.teardown(() => cluster.stop());
  for (const program of programs) {
    if (program === findPeer('etcdctl') && grpcServerFrom(process.env) === 'grpc-js') {
      t.pass(
        `skipped: ${program} sends the whole URL as :authority, which Node.js refuses (docs/reference/divergence.md)`,
      );
      continue;
    }
    const { run, ok: says } = etcdctlWith(program, { ETCDCTL_ENDPOINTS: cluster.urls.join(',') });
    const bothOf = async (...args: string[]): Promise<string> => {
      const { stdout, stderr } = await run(args);
      return `${stdout}${stderr}`;
    };
    t.comment(program);
    for (let i = 0; i < 5; i++) await says('put', 'k', String(i));
    const { header } = JSON.parse(await says('get', 'k', '-w', 'json')) as { header: { revision: number } };
    const areHealthy = async (): Promise<boolean> =>
      /(?:is healthy[^]*){3}/.test(await bothOf('endpoint', 'health', '--cluster'));
    await eventually('all members are healthy', areHealthy);
    t.match(await says('endpoint', 'status', '--cluster', '-w', 'table'), /ENDPOINT[^]*(?:http:\/\/127[^]*){3}/);
    t.match(await says('compaction', String(header.revision), '--physical'), /compacted revision/);
    await eventually('the hashes are equal', async () => {
      const lines = (await says('endpoint', 'hashkv', '--cluster')).split('\n');
      const hashes = lines.map((line) => line.split(',')[1]?.trim());
      return lines.length === 3 && new Set(hashes).size === 1;
    });
    t.match(await bothOf('defrag', '--cluster'), /(?:Finished defragmenting etcd member[^]*){3}/);
    t.equal(await says('alarm', 'list'), '');
    t.equal(await says('alarm', 'disarm'), '');
    const [first] = JSON.parse(await says('endpoint', 'status', '-w', 'json')) as {
      Status: { dbSize: number; dbSizeInUse?: number };
    }[];
    t.ok(first!.Status.dbSize >= (first!.Status.dbSizeInUse ?? 0));
  }
});

/** Returns the common name of the certificate that the server at `url` presents. */
function shown(url: string, certificates: { cert?: string; key?: string }): Promise<string> {
  const { hostname: host, port } = new URL(url);
  return new Promise((resolve, reject) => {
    const socket = connect({
      host,
      port: Number(port),
      rejectUnauthorized: false,
      ALPNProtocols: ['h2'],
      ...certificates,
    });
    socket.once('secureConnect', () => {
      resolve(String(socket.getPeerCertificate().subject.CN));
      socket.destroy();
    });
    socket.once('error', reject);
  });
}

void t.test('a running cluster reloads certificates, including those of a new CA', { skip }, async (t) => {
  const folder = new Folder(t);
  const old = await TestCa.make('CN=old');
  const next = await TestCa.make('CN=next');
  const client = await old.tlsFor('client');
  folder.write('ca.crt', old.cert);
  folder.pair('server', await old.tlsFor('server-1'));
  folder.pair('client', client);
  const tls = ['', 'peer-'].flatMap((prefix) => [
    `--${prefix}cert-file=${folder.at('server.crt')}`,
    `--${prefix}key-file=${folder.at('server.key')}`,
    `--${prefix}trusted-ca-file=${folder.at('ca.crt')}`,
    `--${prefix}client-cert-auth`,
  ]);
  const cluster = await startEtcd({ program: 'kuorum', count: 3, tls });
  t.teardown(() => cluster.stop());
  const run = (name: string, ...args: string[]): Promise<Outcome> =>
    etcdctlWith(programs[0]!, {
      ETCDCTL_ENDPOINTS: cluster.urls[0]!,
      ETCDCTL_CACERT: folder.write('trust.crt', `${old.cert}\n${next.cert}`),
      ETCDCTL_CERT: folder.at(`${name}.crt`),
      ETCDCTL_KEY: folder.at(`${name}.key`),
    }).run(['--dial-timeout=2s', '--command-timeout=4s', ...args]);
  // retry, because on a busy machine there may be no leader yet
  const succeeds = (what: string, ...args: readonly [string, ...string[]]): Promise<void> =>
    eventually(what, async () => (await run(...args)).code === 0);
  await succeeds('a put succeeds', 'client', 'put', 'k', '1');

  folder.pair('late', await old.tlsFor('late', { days: [-2, -1] }));
  folder.pair('foreign', await next.tlsFor('foreign'));
  t.not((await run('late', 'get', 'k')).code, 0);
  t.not((await run('foreign', 'get', 'k')).code, 0);
  const refusals = /rejected connection on client endpoint[^]*CERT_HAS_EXPIRED|CERT_HAS_EXPIRED[^]*rejected connection/;
  await eventually('the rejected connections are logged', () => refusals.test(cluster.members[0]!.log()));

  // first all members trust both CAs, then they use the new certificate, then they drop the old CA
  folder.write('ca.crt', `${old.cert}\n${next.cert}`);
  await succeeds('the new CA is trusted', 'foreign', 'get', 'k');
  folder.pair('server', await next.tlsFor('server-2'));
  for (const url of cluster.urls) {
    await eventually(
      'the new certificate is served',
      async () => (await shown(url, client).catch(String)) === 'server-2',
    );
  }
  folder.write('ca.crt', next.cert);
  await eventually('the old CA is distrusted', async () => (await run('client', 'get', 'k')).code !== 0);
  await succeeds('the new CA is still trusted', 'foreign', 'put', 'k', '2');
  await succeeds('the members reach each other', 'foreign', 'endpoint', 'health', '--cluster');
  folder.write('server.crt', 'broken');
  t.equal(
    await shown(cluster.urls[0]!, await next.tlsFor('x')),
    'server-2',
    'an invalid certificate does not replace the current one',
  );
  await eventually('the invalid certificate is logged', () =>
    /changed certificates are invalid/.test(cluster.members[0]!.log()),
  );
});

void t.test("no flag in a real etcd's --help is reported as an unknown option", async (t) => {
  for (const name of ['etcd', 'etcd-3.6', 'etcd-3.7']) {
    await t.test(name, { skip: skipUnlessInstalled(name) }, async (t) => {
      const { stdout, stderr } = await execute(findPeer(name)!, ['--help']);
      const flags = [...new Set(`${stdout}${stderr}`.match(/^ +--[a-z0-9-]+/gm)?.map((flag) => flag.trim()))];
      t.ok(flags.length >= 80, `its help lists ${flags.length} flags`);
      const unknown = flags.filter((flag) => {
        try {
          readSettings([`${flag}=`, '--help=false'], {});
        } catch (error) {
          return String(error).includes('unknown option');
        }
        return false;
      });
      t.strictSame(unknown, []);
    });
  }
});

void t.test('mistakes in flags and files are reported in one line', async (t) => {
  const folder = new Folder(t);
  const { cert } = await (await TestCa.make('CN=a')).tlsFor('a');
  const other = await (await TestCa.make('CN=b')).tlsFor('b');
  folder.pair('odd', { cert, key: other.key });
  const https = '--listen-client-urls=https://127.0.0.1:1';
  const cases: readonly [readonly string[], RegExp][] = [
    [
      [https, '--advertise-client-urls=https://127.0.0.1:1'],
      /https:\/\/127\.0\.0\.1:1 needs --cert-file and --key-file/,
    ],
    [[`--cert-file=${folder.at('odd.crt')}`], /--cert-file and --key-file must be set together/],
    [
      [`--cert-file=${folder.at('odd.crt')}`, `--key-file=${folder.at('odd.key')}`],
      /odd\.key: the key does not match the certificate/,
    ],
    [['--config-file', folder.write('etcd.yaml', 'name: x\nheartbeat: 5\n')], /etcd\.yaml: unknown key heartbeat/],
    [['--discovery-srv=example.com'], /--discovery-srv=example\.com is not supported by Kuorum/],
    [['--cipher-suites=NONE'], /--cipher-suites: unexpected TLS cipher suite "NONE"/],
  ];
  for (const [args, message] of cases) {
    const { code, stderr } = await kuorum(['etcd', `--data-dir=${folder.at('data')}`, ...args]);
    t.equal(code, 1, args.join(' '));
    const lines = stderr.trim().split('\n');
    t.match(lines.at(-1), message);
    t.match(lines.at(-1), /^kuorum: /);
  }
});

void t.test(
  'a member starts from a config file, with a separate WAL folder and a self-signed certificate',
  { skip },
  async (t) => {
    const folder = new Folder(t);
    const base = await freePortBlock(1);
    const client = `https://127.0.0.1:${base}`;
    const peer = `http://127.0.0.1:${base + 1}`;
    const file = folder.write(
      'etcd.yaml',
      `name: filed
data-dir: ${folder.at('data')}
wal-dir: ${folder.at('wal')}
listen-client-urls: ${client}
advertise-client-urls: ${client}
listen-peer-urls: ${peer}
initial-advertise-peer-urls: ${peer}
auto-compaction-mode: revision
auto-compaction-retention: "1000"
log-outputs: [${folder.at('log')}]
client-transport-security:
  auto-tls: true
`,
    );
    const run = (): LoggedProcess => {
      const member = new LoggedProcess('kuorum', ['etcd', '--config-file', file, '--name', 'not-looked-at']);
      t.teardown(member.stop);
      return member;
    };
    const insecure = ['--insecure-skip-tls-verify', '--insecure-transport=false'];
    const etcdctl = (...args: string[]): Promise<Outcome> =>
      etcdctlWith(programs[0]!, { ETCDCTL_ENDPOINTS: client }).run([...insecure, ...args]);
    const first = run();
    await eventually('the member accepts a put', async () => (await etcdctl('put', 'k', 'kept')).code === 0);
    t.match((await etcdctl('member', 'list')).stdout, /, started, filed, http:/);
    t.equal(await shown(client, {}), 'kuorum');
    t.ok(
      readdirSync(folder.at('wal')).some((name) => name.endsWith('.wal')),
      'the WAL is in the configured folder',
    );
    t.match(readFileSync(folder.at('log'), 'utf8'), /using the configuration file/);
    await first.stop();
    run();
    await eventually('the data survives the restart', async () => (await etcdctl('get', 'k')).stdout === 'k\nkept\n');
  },
);
