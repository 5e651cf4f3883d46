import http2 from 'node:http2';
import t from 'tap';
import { sleep } from '../../../base/clock.ts';
import { freePort } from '../../../testing/ports.ts';
import { openRaftNode } from '../../../raft/runtime/node.ts';
import { systemMemberPlatform } from '../member/member-platform.ts';
import { startEtcdMember } from '../member/member.ts';
import { grpcServerFrom } from '../options/grpc-server-choice.ts';
import { bytes, TestClient } from '../testing/test-client.ts';
import { reserveOptions, TestCluster } from '../testing/test-cluster.ts';
import { eventually } from '../../../testing/eventually.ts';

interface Answer {
  status: number;
  text: string;
}

async function get(url: string, method = 'GET'): Promise<Answer> {
  const response = await fetch(url, { method });
  return { status: response.status, text: await response.text() };
}

/** whether the client port answers plain HTTP requests over HTTP/2. With grpc-js, HTTP/2 is used only for gRPC */
const plainHttp2 = grpcServerFrom(process.env) === 'lean';

/** Sends a request over HTTP/2 without an upgrade, like `curl --http2-prior-knowledge`. */
function getHttp2(url: string, path: string, method = 'GET'): Promise<Answer> {
  return new Promise((resolve, reject) => {
    const client = http2.connect(url);
    const stream = client.request({ ':path': path, ':method': method });
    const answer: Answer = { status: 0, text: '' };
    stream.on('response', (headers) => (answer.status = Number(headers[':status'])));
    stream.on('data', (chunk: Buffer) => (answer.text += chunk.toString()));
    stream.on('error', reject);
    stream.on('close', () => {
      client.close();
      resolve(answer);
    });
    stream.end();
  });
}

void t.test('the client port also serves HTTP: health, probes, version and metrics', async (t) => {
  const cluster = await TestCluster.start(3);
  t.teardown(() => cluster.stop());
  const leader = await cluster.leader();
  const url = cluster.clientUrl(leader);
  const healthy = { status: 200, text: '{"health":"true","reason":""}' };
  const cases: [path: string, expected: { status: number; text: string | RegExp }][] = [
    ['/health', healthy],
    ['/health?serializable=true', healthy],
    ['/health?exclude=NOSPACE', healthy],
    ['/livez', { status: 200, text: 'ok\n' }],
    ['/livez?verbose', { status: 200, text: '[+]serializable_read ok\nok\n' }],
    ['/livez/linearizable_read', { status: 404, text: /not found/ }],
    ['/readyz', { status: 200, text: 'ok\n' }],
    ['/readyz/linearizable_read', { status: 200, text: 'ok\n' }],
    ['/readyz?verbose&exclude=data_corruption', { status: 200, text: /^\[\+\]serializable_read ok\n\[\+\]linearizable_read ok\n\[\+\]non_learner ok\nok\n$/ }],
    ['/version', { status: 200, text: '{"etcdserver":"3.6.5","etcdcluster":"3.6.0","storage":"3.6.0"}' }],
    ['/metrics', { status: 200, text: /^etcd_server_is_leader 1$/m }],
    ['/metrics', { status: 200, text: /^kuorum_raft_leader_changes_total\{reason="[a-z -]+"\} [1-9]\d*$/m }],
    ['/metrics', { status: 200, text: /^kuorum_raft_leader_changes_total\{reason="election timeout"\} \d+$/m }],
    ['/metrics', { status: 200, text: /^kuorum_raft_leader_changes_total\{reason="peer connection closed"\} 0$/m }],
    ['/nothing', { status: 404, text: /not found/ }],
    ['/__proto__', { status: 404, text: /not found/ }],
  ]; // prettier-ignore
  for (const [path, expected] of cases) {
    t.match(await get(`${url}${path}`), expected, `${path} over HTTP/1.1`);
    if (plainHttp2) t.match(await getHttp2(url, path), expected, `${path} over HTTP/2`);
  }
  t.match(await get(`${url}/health`, 'POST'), { status: 405 });
  if (plainHttp2) t.strictSame(await getHttp2(url, '/metrics', 'HEAD'), { status: 200, text: '' });

  for (const other of [0, 1, 2].filter((place) => place !== leader)) await cluster.stopMember(other);
  t.match(
    await get(`${url}/health?serializable=true`),
    healthy,
    'the serializable health check passes without a quorum',
  );
  // send both requests in parallel, because each one waits for a leader until the request timeout ends
  const [alone, notReady] = await Promise.all([get(`${url}/health`), get(`${url}/readyz`)]);
  t.equal(alone.status, 503);
  t.match(alone.text, /^\{"health":"false","reason":"(RAFT NO LEADER|RANGE ERROR:etcdserver: .*)"\}\n$/);
  t.match(notReady, { status: 503, text: /\[-\]linearizable_read failed: etcdserver: / });
});

void t.test('/metrics has each metric that etcd’s dashboards use, exactly once', async (t) => {
  const cluster = await TestCluster.start(1);
  const client = new TestClient(cluster.clientUrl(0));
  t.teardown(async () => {
    client.close();
    await cluster.stop();
  });
  for (let i = 0; i < 3; i++) await client.call('KV/Put', { key: bytes('a') });
  await t.rejects(client.call('KV/Put', {}));
  const watch = client.watch();
  watch.send({ createRequest: { key: bytes('a') } });
  await watch.next();
  await get(`${cluster.clientUrl(0)}/readyz`);
  const { text } = await get(`${cluster.clientUrl(0)}/metrics`);
  const put = 'grpc_method="Put",grpc_service="etcdserverpb.KV",grpc_type="unary"';
  const found = (name: string): number => {
    const line = text.split('\n').find((one) => one.startsWith(`${name} `));
    return line === undefined ? Number.NaN : Number(line.slice(name.length + 1));
  };
  const exact: Record<string, number> = {
    [`grpc_server_started_total{${put}}`]: 4,
    [`grpc_server_handled_total{grpc_code="OK",${put}}`]: 3,
    [`grpc_server_handled_total{grpc_code="InvalidArgument",${put}}`]: 1,
    'grpc_server_started_total{grpc_method="Watch",grpc_service="etcdserverpb.Watch",grpc_type="bidi_stream"}': 1,
    'grpc_server_handled_total{grpc_code="OK",grpc_method="Watch",grpc_service="etcdserverpb.Watch",grpc_type="bidi_stream"}': 0,
    'etcd_server_has_leader': 1,
    'etcd_server_is_learner': 0,
    'etcd_server_proposals_failed_total': 0,
    'etcd_server_healthcheck{type="readyz",name="linearizable_read"}': 1,
    'etcd_cluster_version{cluster_version="3.6"}': 1,
    'etcd_debugging_mvcc_keys_total': 1,
  }; // prettier-ignore
  for (const [name, value] of Object.entries(exact)) t.equal(found(name), value, name);
  const atLeast: Record<string, number> = {
    etcd_server_leader_changes_seen_total: 1,
    etcd_server_proposals_committed_total: 3,
    etcd_server_proposals_applied_total: 3,
    etcd_mvcc_db_total_size_in_bytes: 1,
    etcd_mvcc_db_total_size_in_use_in_bytes: 1,
    etcd_disk_wal_fsync_duration_seconds_count: 3,
    'etcd_disk_wal_fsync_duration_seconds_bucket{le="+Inf"}': 3,
    'etcd_disk_backend_commit_duration_seconds_bucket{le="8.192"}': 0,
    etcd_network_client_grpc_received_bytes_total: 300,
    etcd_network_client_grpc_sent_bytes_total: 300,
    process_resident_memory_bytes: 1e6,
    process_cpu_seconds_total: 0.01,
    process_start_time_seconds: 1e9,
  };
  for (const [name, value] of Object.entries(atLeast)) t.ok(found(name) >= value, `${name} ${found(name)}`);
  const types = [...text.matchAll(/^# TYPE (\S+)/gm)].map(([, name]) => name);
  t.strictSame(types, [...new Set(types)]);
  t.notMatch(text, /NaN|undefined/);
  watch.cancel();
});

void t.test('listenMetricsUrls serve only health and metrics', async (t) => {
  const url = `http://127.0.0.1:${await freePort()}`;
  const cluster = await TestCluster.start(1, { listenMetricsUrls: [url], grpcServer: 'grpc-js' });
  t.teardown(() => cluster.stop());
  t.match(await get(`${url}/metrics`), { status: 200, text: /^etcd_server_has_leader 1$/m });
  t.match(await get(`${url}/health`), { status: 200 });
  t.match(await get(`${url}/readyz?verbose`), { status: 200, text: /linearizable_read ok/ });
  for (const path of ['/version', '/v3/kv/range', '/']) t.match(await get(`${url}${path}`), { status: 404 }, path);
});

void t.test('listenClientHttpUrls moves plain HTTP off the client port; paths with // are redirected', async (t) => {
  const url = `http://127.0.0.1:${await freePort()}`;
  const cluster = await TestCluster.start(1, { listenClientHttpUrls: [url] });
  t.teardown(() => cluster.stop());
  t.equal((await get(`${cluster.clientUrl(0)}/health`)).status, 404);
  const post = (path: string, body: object) => fetch(`${url}${path}`, { method: 'POST', body: JSON.stringify(body) });
  t.equal((await post('//v3/kv/put', { key: 'YQ==' })).status, 200);
  t.equal((await post('/v3//kv/txn', { success: [{ request_range: { key: 'YQ==' } }] })).status, 200);
  t.equal((await post('/v3/kv/deleterange', { key: 'YQ==' })).status, 200);
  const moved = await fetch(`${url}//readyz?verbose`, { redirect: 'manual' });
  t.strictSame([moved.status, moved.headers.get('location')], [307, '/readyz?verbose']);
  t.strictSame(
    (await get(`${url}/metrics`)).text.match(/^etcd_mvcc_\w+_total .*/gm),
    ['put', 'delete', 'range', 'txn'].map((kind) => `etcd_mvcc_${kind}_total 1`),
  );
});

void t.test('while a write to the Raft log hangs, /readyz blocks and /livez still answers', async (t) => {
  const { options, remove } = await reserveOptions(1);
  let stuck: Promise<void> | undefined;
  let release = (): void => {};
  const member = await startEtcdMember(options[0]!, {
    ...systemMemberPlatform,
    openRaft: (raft) => openRaftNode(raft, { faultPoint: () => stuck }),
  });
  t.teardown(() => member.stop().then(remove));
  await member.ready;
  const [url] = member.clientUrls;
  stuck = new Promise((resolve) => (release = resolve));
  const put = fetch(`${url}/v3/kv/put`, { method: 'POST', body: '{"key":"YQ=="}' });
  await eventually('the write is in the log', () => member.status().lastIndex > member.status().durable);
  const ready = get(`${url}/readyz`);
  t.equal((await get(`${url}/livez`)).status, 200);
  t.equal(await Promise.race([ready, sleep(200).then(() => 'waits')]), 'waits');
  release();
  t.strictSame([(await ready).status, (await put).status], [200, 200]);
});

void t.test('a leader reports metrics of the traffic to its peers', async (t) => {
  const cluster = await TestCluster.start(2);
  t.teardown(() => cluster.stop());
  for (const name of ['sent_bytes_total', 'received_bytes_total', 'round_trip_time_seconds_count']) {
    const positive = new RegExp(`^etcd_network_peer_${name}\\{(To|From)="[0-9a-f]+"\\} [1-9]`, 'm');
    await t.resolves(eventually(name, () => cluster.running.some((member) => positive.test(member.metrics()))));
  }
});
