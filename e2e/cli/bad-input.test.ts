import {
  appendFileSync,
  cpSync,
  existsSync,
  readFileSync,
  readdirSync,
  rmSync,
  truncateSync,
  writeFileSync,
} from 'node:fs';
import { createServer } from 'node:net';
import { join } from 'node:path';
import t from 'tap';
import type { Test } from 'tap';
import { createCa, issueCertificate } from '../../base/crypto/certificate.ts';
import { freePortBlock, kuorum, placeCluster, type Outcome } from '../../testing/local-cluster.ts';
import { RestClient, type RestRequest } from '../../client/rest-client.ts';
import { LoggedProcess } from '../../testing/logged-process.ts';
import { temporaryFolder } from '../../testing/temporary-folder.ts';

/** Each bad input gets one clear error, and existing data stays intact. */

t.setTimeout(700_000); // only catches a hang; busy machines are slow
const path = '/api/v1/namespaces/default/configmaps';
/** A shared cluster of one replica. The test "a port in use" starts it, and later tests leave it unchanged. */
const cluster = await placeCluster(1);
t.teardown(() => cluster.destroy());
const configMap = { apiVersion: 'v1', kind: 'ConfigMap', metadata: { name: 'kept' }, data: { kept: 'yes' } };

/** Checks for exit code 1, the message on stderr, and no stack trace. */
function refused(t: Test, outcome: Outcome, message: RegExp, name: string): void {
  t.equal(outcome.code, 1, `${name}: exit code 1`);
  t.match(outcome.stderr, message, name);
  t.notMatch(outcome.stderr, /\n {4}at /, `${name}: no stack trace`);
}

async function keeps(t: Test): Promise<void> {
  const answer = await cluster.request('GET', `${path}/kept`);
  t.hasStrict(answer.json, { data: { kept: 'yes' } }, 'acknowledged data is kept');
}

async function listening(port: number): Promise<() => void> {
  const server = createServer();
  await new Promise<void>((resolve) => server.listen(port, '127.0.0.1', resolve));
  return () => server.close();
}

void t.test(
  'mistakes in cluster.yaml and flags are reported as file:line: reason, and nothing is created',
  async (t) => {
    const folder = temporaryFolder(t);
    const dataDir = join(folder, 'data');
    const file = join(folder, 'bad.yaml');
    writeFileSync(file, 'name: x\nreplikas: 3\n');
    const unknownKey = /\.yaml:2: unknown key "replikas"; valid keys: name, replicas/;
    refused(t, await kuorum(['up', '-f', file, '--data-dir', dataDir]), unknownKey, 'an unknown key');
    const commandLines: readonly [string, readonly string[], RegExp][] = [
      ['no such file', ['up', '-f', join(folder, 'none.yaml')], /none\.yaml: no such file/],
      ['an unknown flag', ['up', '--replikas', '3'], /unknown option '--replikas'/],
      ['an unknown flag of a component', ['etcd', '--nmae', 'x'], /unknown option '--nmae'/],
      ['an unknown command', ['upp'], /unknown command 'upp'/],
      ['a non-numeric port', ['up', '--port', 'x'], /--port must be a whole number, not "x"/],
      ['no cluster there', ['status', '--data-dir', dataDir], /no cluster in .*; start one with `kuorum up`/],
    ];
    for (const [name, args, message] of commandLines) refused(t, await kuorum(args), message, name);
    t.notOk(existsSync(dataDir), 'no data folder was made');
  },
);

void t.test('a port in use is reported, and nothing is created', async (t) => {
  const up = ['up', '--detach', '--replicas', '1', '--nodes', '0'];
  for (const [what, port] of [
    ['the Kubernetes API', cluster.port],
    ["replica-1's etcd peers", cluster.port + 12],
  ] as const) {
    const close = await listening(port);
    const outcome = await cluster.tryRun(...up, '--port', `${cluster.port}`);
    refused(
      t,
      outcome,
      new RegExp(`in use by another program: port ${port} \\(${what}\\)\\. Choose another port`),
      what,
    );
    close();
  }
  t.notOk(existsSync(join(cluster.dataDir, 'cluster.json')));
  t.equal((await cluster.tryRun(...up, '--port', '0')).code, 0, '--port 0 finds a free port');
  t.teardown(await listening(cluster.port));
  const proxy = ['proxy', '--kubeconfig', cluster.kubeconfig, '--metrics-bind-address', `127.0.0.1:${cluster.port}`];
  refused(t, await kuorum(proxy), /^kuorum: cannot listen on .*EADDRINUSE/, "the proxy's metrics");
});

void t.test('each invalid API request gets one Status, and no data is lost', async (t) => {
  const rest = RestClient.of(cluster.kubeconfig);
  t.teardown(() => rest.close());
  const created = await rest.request('POST', path, { body: configMap });
  t.equal(created.status, 201);
  const stale = { ...configMap, metadata: { name: 'kept', resourceVersion: '1' }, data: { kept: 'no' } };
  const large = { ...configMap, metadata: { name: 'large' }, data: { large: 'x'.repeat(4 * 1024 * 1024) } };
  const yaml = 'application/yaml';
  const cases: readonly [string, string, string, RestRequest, number, string, RegExp][] = [
    [
      'broken YAML',
      'POST',
      path,
      { contentType: yaml, body: 'kind: ConfigMap\nmetadata: {name: [x\n' },
      400,
      'BadRequest',
      /yaml: line \d/,
    ],
    [
      'broken JSON',
      'POST',
      path,
      { body: '{"kind": "ConfigMap", ' },
      400,
      'BadRequest',
      /unexpected end of JSON input/,
    ],
    [
      'an unknown field under strict validation',
      'PUT',
      `${path}/kept?fieldValidation=Strict`,
      { body: { ...configMap, dataa: {} } },
      400,
      'BadRequest',
      /strict decoding error: unknown field "dataa"/,
    ],
    [
      'a wrong resourceVersion',
      'PUT',
      `${path}/kept`,
      { body: stale },
      409,
      'Conflict',
      /the object has been modified/,
    ],
    ['a too large body', 'POST', path, { body: large }, 413, 'RequestEntityTooLarge', /limit is 3145728/],
    ['an unknown kind', 'POST', path, { body: { ...configMap, kind: 'Bogus' } }, 400, 'BadRequest', /no kind "Bogus"/],
    ['a duplicate name', 'POST', path, { body: configMap }, 409, 'AlreadyExists', /"kept" already exists/],
    [
      'an unknown content type',
      'POST',
      path,
      { contentType: 'text/csv', body: 'a,b' },
      415,
      'UnsupportedMediaType',
      /unknown format/,
    ],
  ];
  for (const [name, method, target, call, status, reason, message] of cases) {
    const answer = await rest.request(method, target, call);
    t.match(answer.json, { kind: /^Status$/, status: /^Failure$/, code: status, reason, message }, name);
    t.equal(answer.status, status, `${name}: HTTP status`);
  }
  t.equal((await rest.request('POST', '/apis/nope.io/v1/bogus', { body: {} })).status, 404, 'an unknown group');
  await keeps(t);

  await t.test('invalid client certificates are refused', async (t) => {
    const foreign = await createCa('foreign', 1);
    const options = { commonName: 'kubernetes-admin', organizations: ['system:masters'], usages: ['client'] } as const;
    const pair = await issueCertificate(foreign, { ...options, organizations: ['system:masters'] }, 1);
    for (const [name, identity, health] of [
      ['no certificate', { cert: undefined, key: undefined }, 200],
      // as in kube-apiserver, a bad certificate is not treated as an anonymous request
      ['a certificate from another CA', pair, 401],
    ] as const) {
      const stranger = RestClient.of(cluster.kubeconfig, identity);
      const answer = await stranger.request('GET', path);
      t.hasStrict(answer.json, { kind: 'Status', code: 401, reason: 'Unauthorized' }, name);
      t.equal(answer.status, 401);
      t.equal((await stranger.request('GET', '/readyz')).status, health, `${name}: health`);
      await stranger.close();
    }
    const deceived = RestClient.of(cluster.kubeconfig, { ca: foreign.cert });
    await t.rejects(deceived.request('GET', path), /self-signed|unable to (get|verify)/, 'a client trusts another CA');
    await deceived.close();
  });

  await t.test('commands refuse unknown components and invalid arguments', async (t) => {
    const pid = (await cluster.status()).replicas[0]?.pid;
    const commandLines: readonly [string, readonly string[], RegExp][] = [
      [
        'an unknown replica',
        ['kill', 'replica-9'],
        /unknown component "replica-9"\. Choose one of leader, replica-1, balancer/,
      ],
      ['an unknown replica number', ['pause', '7'], /unknown component "replica-7"/],
      ['an unknown log', ['logs', 'nobody'], /no matching container has run .*"nobody" is not a component/],
      ['-p for the log of a component', ['logs', 'replica-1', '-p'], /of the component replica-1, leave out/],
      ['starting a running replica', ['start', 'replica-1'], /replica-1 is already running \(pid \d+\)/],
      ['an unknown output format', ['status', '-o', 'xml'], /-o xml is not supported/],
      ['an even number of replicas', ['scale', '--replicas', '2'], /--replicas must be one of 1, 3, 5, 7/],
      ['a port that is too high', ['dashboard', '--port', '70000'], /--port must be at most 65535, not 70000/],
      ['scale without a size', ['scale'], /name the new size/],
      ['a changed port', ['up', '--port', '7000'], /with port \d+, which cannot change to 7000/],
    ];
    for (const [name, args, message] of commandLines) refused(t, await cluster.tryRun(...args), message, name);
    t.equal((await cluster.status()).replicas[0]?.pid, pid, 'the replica was left alone');
    await cluster.run('stop', 'replica-1');
    refused(
      t,
      await cluster.tryRun('kill', '1'),
      /replica-1 is not running; start it with/,
      'killing a stopped replica',
    );
    await cluster.run('start', 'replica-1');
    await keeps(t);
  });
});

/** The newest segment of the replica's log. */
function segmentOf(): string {
  const folder = join(cluster.dataDir, 'replica-1', 'raft', 'wal');
  const newest = readdirSync(folder).sort().at(-1) ?? '';
  return join(folder, newest);
}

void t.test('a damaged log is repaired or refused', async (t) => {
  await t.test('a replica starts although a crash cut off the last record of its log', async (t) => {
    await cluster.run('kill', 'replica-1');
    const segment = segmentOf();
    const bytes = readFileSync(segment);
    const magic = bytes.lastIndexOf(Buffer.from([0x57, 0x4b]));
    appendFileSync(segment, bytes.subarray(magic, magic + 9)); // the first half of a record's header
    await cluster.run('start', 'replica-1');
    await keeps(t);
  });

  await cluster.run('down');
  for (const [name, damage, message] of [
    [
      'a bit flipped in the middle',
      (segment: string) => {
        const bytes = readFileSync(segment);
        const at = Math.floor(bytes.length / 2);
        bytes[at] = (bytes[at] ?? 0) ^ 0x10;
        writeFileSync(segment, bytes);
      },
      // the message depends on whether the flipped bit is in a record's header or its body
      /\.wal is corrupt at byte \d+: a record (does not match its checksum|header is damaged|is cut off)/,
    ],
    [
      'a segment truncated to half its size',
      (segment: string) => truncateSync(segment, Math.floor(readFileSync(segment).length / 2)),
      /truncated or lost/,
    ],
  ] as const) {
    await t.test(`${name}: refused with file and offset`, async (t) => {
      const segment = segmentOf();
      const good = readFileSync(segment);
      damage(segment);
      const damaged = readFileSync(segment);
      const outcome = await cluster.tryRun('up', '--detach');
      refused(t, outcome, message, name);
      t.match(
        outcome.stderr,
        /^kuorum: replica-1 could not start: .* \(log: .*replica-1\.log\)\n.*`kuorum restore FILE`.*\nAdd --data-dir .*\n$/m,
      );
      t.comment(outcome.stderr);
      // the replica may truncate only the incomplete record at the end of the file
      const left = readFileSync(segment);
      t.ok(left.length > 0 && damaged.subarray(0, left.length).equals(left), 'the intact part of the file is kept');
      t.strictSame((await cluster.status()).front.state, 'stopped', 'up stops the components that it started');
      writeFileSync(segment, good);
    });
  }
  await cluster.run('up', '--detach');
  await keeps(t); // nothing is lost once the files are restored
});

void t.test('a data directory of another cluster is refused', async (t) => {
  await cluster.run('down');
  const other = await placeCluster(1);
  t.teardown(() => other.destroy());
  await other.run('up', '--detach', '--replicas', '1', '--nodes', '0', '--port', `${other.port}`);
  await other.run('down');
  const folder = join(other.dataDir, 'replica-1');

  rmSync(folder, { recursive: true });
  cpSync(join(cluster.dataDir, 'replica-1'), folder, { recursive: true });
  const store = await other.tryRun('up', '--detach');
  refused(t, store, /replica-1 holds data of cluster [0-9a-f]{16}, and the flags describe cluster/, 'foreign store');

  rmSync(join(folder, 'store'), { recursive: true });
  const raft = await other.tryRun('up', '--detach');
  refused(
    t,
    raft,
    /replica-1\/raft\/.*\.wal belongs to cluster [0-9a-f]{16}, but this member belongs to cluster/,
    'foreign Raft log without a store',
  );
  t.comment(raft.stderr);

  await cluster.run('up', '--detach');
  await keeps(t);
});

void t.test('a data directory in use by another process is refused', async (t) => {
  const folder = temporaryFolder(t);
  const base = await freePortBlock(2);
  const flags = (n: number): string[] => {
    const client = `http://127.0.0.1:${base + 10 * n}`;
    const peer = `http://127.0.0.1:${base + 10 * n + 1}`;
    const urls = [`--listen-client-urls=${client}`, `--advertise-client-urls=${client}`, `--listen-peer-urls=${peer}`];
    return ['etcd', '--name=m', `--data-dir=${folder}`, ...urls, `--initial-advertise-peer-urls=${peer}`];
  };
  const first = new LoggedProcess('kuorum', flags(1));
  t.teardown(first.stop);
  await first.printed(/ready to serve client requests/);
  refused(t, await kuorum(flags(2)), /^kuorum: .* is in use by another process/, 'a second member');
  t.equal(first.child.exitCode, null, 'the first member keeps running');
  t.equal(await first.exit('SIGTERM'), 0);
  const close = await listening(base + 10);
  const taken = await kuorum(flags(1));
  refused(t, taken, new RegExp(`kuorum: .*${base + 10}`), 'a member whose client port is in use');
  t.comment(taken.stderr);
  close();
});
