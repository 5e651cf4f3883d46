import { mkdtempSync, readdirSync, readFileSync, rmSync } from 'node:fs';
import { tmpdir } from 'node:os';
import { join } from 'node:path';
import t from 'tap';
import { systemClock, type Clock } from '../../base/clock.ts';
import { silentLog } from '../../base/log.ts';
import { eventually } from '../../testing/eventually.ts';
import { fakeContext, requestInfo } from '../testing/fake-context.ts';
import { startTestServer } from '../../testing/api-server.ts';
import { readAuditPolicy } from './audit-policy.ts';
import { AuditRecord, type AuditSink } from './audit-record.ts';
import { BatchingSink } from './batching-sink.ts';
import { FileSink } from './file-sink.ts';
import { TruncatingSink } from './truncating-sink.ts';

const policyOf = (rules: object[], more: object = {}): object => ({
  apiVersion: 'audit.k8s.io/v1',
  kind: 'Policy',
  rules,
  ...more,
});

class MemorySink implements AuditSink {
  readonly events: Record<string, unknown>[] = [];
  refuses = false;
  write(event: string): boolean {
    if (this.refuses) return false;
    this.events.push(JSON.parse(event) as Record<string, unknown>);
    return true;
  }
  close(): Promise<void> {
    return Promise.resolve();
  }
}

void t.test('the first matching rule sets the audit level', (t) => {
  const policy = readAuditPolicy(
    policyOf(
      [
        { level: 'None', users: ['system:kube-proxy'], verbs: ['watch'] },
        { level: 'RequestResponse', resources: [{ group: '', resources: ['pods/*'] }], omitStages: ['Panic'] },
        { level: 'Request', resources: [{ group: '', resources: ['*/status'] }] },
        { level: 'Metadata', resources: [{ group: '', resources: ['secrets'], resourceNames: ['a'] }] },
        { level: 'None', nonResourceURLs: ['/healthz*', '/version'] },
        { level: 'Request', namespaces: ['kube-system', ''] },
        { level: 'None', userGroups: ['quiet'] },
        { level: 'Metadata' },
      ],
      { omitStages: ['RequestReceived'], omitManagedFields: true },
    ),
  );
  const jane = { name: 'jane', groups: ['a'] };
  const level = (info: Parameters<typeof requestInfo>[0], user = jane): string => policy(user, requestInfo(info)).level;
  t.equal(level({ resource: 'pods', verb: 'watch' }, { name: 'system:kube-proxy', groups: [] }), 'None');
  t.equal(level({ resource: 'pods', subresource: 'exec', namespace: 'x' }), 'RequestResponse');
  t.equal(level({ resource: 'nodes', subresource: 'status' }), 'Request');
  t.equal(level({ resource: 'secrets', name: 'a', namespace: 'x' }), 'Metadata');
  t.equal(level({ resource: 'configmaps', namespace: 'kube-system' }), 'Request');
  t.equal(level({ resource: 'nodes' }), 'Request', 'cluster-scoped resources match the empty namespace');
  t.equal(level({ path: '/healthz/etcd' }), 'None');
  t.equal(level({ path: '/version/x' }), 'Metadata');
  t.equal(level({ resource: 'configmaps', namespace: 'x' }, { name: 'x', groups: ['quiet'] }), 'None');
  t.equal(policy(undefined, requestInfo({ path: '/x' })).level, 'Metadata', 'a request without a user');
  const decision = policy(jane, requestInfo({ resource: 'pods', subresource: 'log', namespace: 'x' }));
  t.strictSame([...decision.omitStages].sort(), ['Panic', 'RequestReceived']);
  t.equal(decision.omitManagedFields, true);
  t.end();
});

const bad: readonly [string, object, RegExp][] = [
  ['another kind', { kind: 'Pod' }, /kind Policy of audit.k8s.io\/v1 is expected/],
  ['no rules', policyOf([]), /loaded illegal policy with 0 rules/],
  ['empty keys', policyOf([], { rules: null, omitStages: null }), /loaded illegal policy with 0 rules/],
  ['no level', policyOf([{}]), /rules\[0\]\.level: Required value/],
  ['an unknown level', policyOf([{ level: 'All' }]), /rules\[0\]\.level: Unsupported value: "All"/],
  ['an unknown stage', policyOf([{ level: 'None', omitStages: ['Start'] }]), /allowed stages are RequestReceived,/],
  [
    'a * in the middle of a URL',
    policyOf([{ level: 'None', nonResourceURLs: ['/a*b'] }]),
    /must be the final character/,
  ],
  [
    'a rule for both resources and non-resource URLs',
    policyOf([{ level: 'None', nonResourceURLs: ['/a'], namespaces: ['x'] }]),
    /rules cannot apply to both regular resources and non-resource URLs/,
  ],
];

void t.test('errors in a policy are reported', (t) => {
  for (const [what, document, words] of bad) t.throws(() => readAuditPolicy(document), words, what);
  t.end();
});

void t.test('the API server records requests in the audit log', async (t) => {
  const sink = new MemorySink();
  const rules = [
    { level: 'RequestResponse', resources: [{ group: '', resources: ['configmaps'] }] },
    { level: 'Metadata', resources: [{ group: '', resources: ['secrets', 'pods', 'endpoints'] }] },
    { level: 'Metadata', nonResourceURLs: ['/apis'] },
  ];
  const server = await startTestServer({ audit: { policy: readAuditPolicy(policyOf(rules)), sink } });
  t.teardown(() => server.stop());
  const { admin } = server;
  const maps = '/api/v1/namespaces/default/configmaps';
  const take = (): Record<string, unknown>[] => sink.events.splice(0);

  await t.test('the level RequestResponse records the request body and the response body', async (t) => {
    const body = { metadata: { name: 'a' }, data: { x: 'y' } };
    const headers = { 'audit-id': 'my-request', 'user-agent': 'test/1', 'x-forwarded-for': '192.0.2.7' };
    const answer = await admin.request('POST', `${maps}?fieldManager=t`, { body, headers });
    t.equal(answer.headers.get('audit-id'), 'my-request');
    const [received, complete, ...more] = take();
    t.strictSame(more, []);
    t.hasStrict(received, {
      kind: 'Event',
      apiVersion: 'audit.k8s.io/v1',
      level: 'RequestResponse',
      auditID: 'my-request',
      stage: 'RequestReceived',
      requestURI: `${maps}?fieldManager=t`,
      verb: 'create',
      user: { username: 'admin', groups: ['system:masters', 'system:authenticated'] },
      sourceIPs: ['192.0.2.7', '127.0.0.1'],
      userAgent: 'test/1',
      objectRef: { resource: 'configmaps', namespace: 'default', apiVersion: 'v1' },
    });
    t.notOk(received?.['requestObject']);
    t.match(complete, {
      stage: 'ResponseComplete',
      responseStatus: { metadata: Object, code: 201 },
      objectRef: { resource: 'configmaps', namespace: 'default', name: /^a$/, apiVersion: 'v1' },
      requestObject: { data: { x: 'y' } },
      responseObject: { kind: /^ConfigMap$/, data: { x: 'y' }, metadata: { uid: String } },
      annotations: { 'authorization.k8s.io/decision': 'allow', 'authorization.k8s.io/reason': '' },
    });
  });

  await t.test('a YAML response is recorded, and sourceIPs has only addresses', async (t) => {
    const headers = { accept: 'application/yaml', 'x-forwarded-for': 'unknown, 192.0.2.7', 'x-real-ip': 'unknown' };
    await admin.request('GET', `${maps}/a`, { headers });
    const [, complete] = take();
    t.hasStrict(complete, { responseObject: { data: { x: 'y' } } });
    t.strictSame(complete?.['sourceIPs'], ['192.0.2.7', '127.0.0.1']);
  });

  await t.test('a request for a deprecated resource is marked', async (t) => {
    await admin.request('GET', '/api/v1/endpoints');
    t.hasStrict(take().at(-1), { annotations: { 'k8s.io/deprecated': 'true' } });
  });

  await t.test('a patch adds nothing to objectRef', async (t) => {
    const body = { metadata: { resourceVersion: null } };
    await admin.request('PATCH', `${maps}/a`, { body, headers: { 'content-type': 'application/merge-patch+json' } });
    t.strictSame(take()[1]?.['objectRef'], {
      resource: 'configmaps',
      namespace: 'default',
      name: 'a',
      apiVersion: 'v1',
    });
  });

  await t.test('a deletion is recorded with its status code', async (t) => {
    await admin.request('DELETE', `${maps}/a`);
    t.hasStrict(take()[1]?.['responseStatus'], { status: 'Success', code: 200, kind: undefined });
  });

  await t.test('the level Metadata records no bodies, so a Secret’s data is not logged', async (t) => {
    const body = { metadata: { name: 's' }, stringData: { password: 'hunter2' } };
    await admin.request('POST', '/api/v1/namespaces/default/secrets', { body });
    const [, complete] = take();
    t.hasStrict(complete, { level: 'Metadata', objectRef: { name: 's' }, responseStatus: { code: 201 } });
    t.notMatch(JSON.stringify(complete), /hunter2|requestObject/);
  });

  await t.test('a forbidden request is recorded with the real and the impersonated user', async (t) => {
    const answer = await admin.request('GET', maps, { headers: { 'impersonate-user': 'jane' } });
    t.equal(answer.status, 403);
    const [, complete] = take();
    t.match(complete, {
      user: { username: 'admin' },
      impersonatedUser: { username: 'jane' },
      responseStatus: { code: 403, reason: /^Forbidden$/, status: /^Failure$/, message: /User "jane" cannot list/ },
      annotations: { 'authorization.k8s.io/decision': 'forbid' },
    });
  });

  await t.test('a request that fails authentication is recorded without a user', async (t) => {
    const nobody = await server.clientFor(undefined);
    t.equal((await nobody.request('GET', maps, { headers: { authorization: 'Bearer x' } })).status, 401);
    t.match(take(), [
      {
        stage: 'ResponseStarted',
        user: { username: undefined },
        responseStatus: { code: 401, message: /attempted: bearer/ },
      },
    ]);
  });

  await t.test('a watch is recorded when it starts and when it ends', async (t) => {
    const abort = new AbortController();
    const frames = admin.watch('/api/v1/pods?watch=1&timeoutSeconds=60', abort.signal);
    const first = frames.next().catch(() => undefined);
    const stages = (): unknown[] => sink.events.map((event) => event['stage']);
    await eventually('the watch begins', async () => stages().includes('ResponseStarted'));
    t.strictSame(stages(), ['RequestReceived', 'ResponseStarted']);
    abort.abort();
    await first;
    await eventually('the watch ends', async () => stages().includes('ResponseComplete'));
    take();
  });

  await t.test('a request fails with 500 if its audit event cannot be written', async (t) => {
    sink.refuses = true;
    const answer = await admin.request('GET', '/apis');
    t.equal(answer.status, 500);
    t.match(answer.json['message'], /failed to store audit event/);
    t.equal((await admin.request('GET', '/version')).status, 200, 'requests that are not audited still succeed');
  });
});

void t.test('a request body is recorded only if the request is authorized and the body is not too long', (t) => {
  const sink = new MemorySink();
  const policy = readAuditPolicy(policyOf([{ level: 'Request' }]));
  const requestObject = (decision: string, text: string): unknown => {
    const info = { resource: 'configmaps', verb: 'create' };
    const headers = { 'content-type': 'Application/YAML; charset=utf-8' };
    const ctx = { ...fakeContext({ info, headers }), body: Buffer.from(text) };
    const record = new AuditRecord(ctx, policy(undefined, ctx.info), sink, () => 0);
    record.annotate('authorization.k8s.io/decision', decision);
    record.stage('ResponseComplete');
    return sink.events.pop()?.['requestObject'];
  };
  t.strictSame(requestObject('allow', 'data: {a: b}'), { data: { a: 'b' } });
  t.equal(requestObject('forbid', 'data: {a: b}'), undefined);
  t.equal(requestObject('allow', `data: [${'b,'.repeat(600_000)}b]`), undefined);
  t.end();
});

void t.test('a recorded body keeps all digits of a large integer', (t) => {
  const ctx = {
    ...fakeContext({ info: { verb: 'create', resource: 'widgets' } }),
    body: Buffer.from('{"id":9007199254740993}'),
  };
  const write = (event: string): boolean => t.match(event, '"requestObject":{"id":9007199254740993}');
  const decision = readAuditPolicy(policyOf([{ level: 'Request', omitStages: ['RequestReceived'] }]))(
    undefined,
    ctx.info,
  );
  const record = new AuditRecord(ctx, decision, { write, close: () => Promise.resolve() }, () => 0);
  t.plan(1);
  record.annotate('authorization.k8s.io/decision', 'allow');
  record.stage('ResponseComplete');
});

const clockAt = (now: { ms: number }): Clock => ({ ...systemClock, nowMs: () => now.ms });

void t.test('FileSink renames full files and removes old ones', async (t) => {
  const folder = mkdtempSync(join(tmpdir(), 'kuorum-audit-'));
  t.teardown(() => rmSync(folder, { recursive: true, force: true }));
  const now = { ms: Date.parse('2026-01-02T03:04:05.678Z') };
  const path = join(folder, 'audit.log');
  const sink = new FileSink({
    path,
    bytesMax: 10,
    backupsMax: 2,
    ageMsMax: 5_000,
    compress: false,
    clock: clockAt(now),
  });
  for (const line of ['12345678', 'b', 'cccccc', 'dddddd', 'eeeeee']) {
    t.ok(sink.write(line));
    now.ms += 1_000;
  }
  t.equal(readFileSync(path, 'utf8'), 'eeeeee\n');
  t.strictSame(readdirSync(folder).sort(), [
    'audit-2026-01-02T03-04-08.678.log',
    'audit-2026-01-02T03-04-09.678.log',
    'audit.log',
  ]);
  now.ms += 60_000;
  sink.write('ffffff');
  t.equal(readdirSync(folder).length, 2, 'rotated files that are too old are deleted');
  await sink.close();
});

void t.test('BatchingSink sends batches, retries, and drops events above its limit', async (t) => {
  const sent: string[][] = [];
  let failures = 1;
  const sink = new BatchingSink({
    bufferMax: 3,
    batchMax: 10,
    waitMs: 5,
    perSecond: 0,
    burst: 0,
    retryMs: 1,
    log: silentLog,
    send: async (events) => {
      if (failures-- > 0) throw new Error('no');
      sent.push([...events]);
    },
  });
  for (const event of ['a', 'b', 'c', 'lost']) t.ok(sink.write(event));
  await eventually('the events are sent', async () => sent.length > 0);
  t.strictSame(sent, [['a', 'b', 'c']]);
  sink.write('d');
  await sink.close();
  t.strictSame(sent[1], ['d'], 'buffered events are sent on close');
});

void t.test(
  'BatchingSink limits the size of its buffer, and loses no large event if the backend keeps up',
  async (t) => {
    const event = 'x'.repeat(2 ** 20);
    const limits = { bufferMax: 10_000, batchMax: 400, waitMs: 30_000, perSecond: 0, burst: 0, retryMs: 1 };
    let sent = 0;
    const sink = new BatchingSink({ ...limits, log: silentLog, send: async ({ length }) => void (sent += length) });
    for (let i = 0; i < 300; i++) await Promise.resolve(sink.write(event));
    await sink.close();
    t.equal(sent, 300);
    for (let i = 0; i < 300; i++) sink.write(event);
    await sink.close();
    t.equal(sent, 300 + 128);
  },
);

void t.test('TruncatingSink removes the bodies of long events', (t) => {
  const sink = new MemorySink();
  const short = new TruncatingSink(sink, 100);
  short.write(JSON.stringify({ auditID: 'a', requestObject: { x: 'y'.repeat(200) }, annotations: { k: 'v' } }));
  short.write(JSON.stringify({ auditID: 'b', requestObject: { x: 'y' } }));
  t.strictSame(sink.events, [
    { auditID: 'a', annotations: { k: 'v', 'audit.k8s.io/truncated': 'true' } },
    { auditID: 'b', requestObject: { x: 'y' } },
  ]);
  t.end();
});

void t.test('FileSink recovers after its file or its folder was deleted', async (t) => {
  const folder = mkdtempSync(join(tmpdir(), 'kuorum-audit-'));
  t.teardown(() => rmSync(folder, { recursive: true, force: true }));
  const path = join(folder, 'audit.log');
  const sink = new FileSink({ path, bytesMax: 10, backupsMax: 0, ageMsMax: 0, compress: true });
  sink.write('12345678');
  rmSync(path);
  t.ok(sink.write('abcdefgh'));
  t.equal(readFileSync(path, 'utf8'), 'abcdefgh\n');
  rmSync(folder, { recursive: true });
  t.ok(sink.write('back'));
  t.equal(readFileSync(path, 'utf8'), 'back\n');
  await sink.close();
});

void t.test('a closing BatchingSink gives up after the first failed batch', async (t) => {
  let attempts = 0;
  const send = (): Promise<void> => Promise.reject(new Error(`timeout ${++attempts}`));
  const limits = { bufferMax: 100, batchMax: 1, waitMs: 5, perSecond: 0, burst: 0, retryMs: 1 };
  const sink = new BatchingSink({ ...limits, log: silentLog, send });
  for (const event of ['a', 'b', 'c']) sink.write(event);
  await sink.close();
  t.equal(attempts, 1);
});

void t.test('a custom object is not mistaken for a Status or a list', (t) => {
  const sink = new MemorySink();
  const ctx = fakeContext({ method: 'DELETE', info: { group: 'example.com', resource: 'statuses', verb: 'delete' } });
  const policy = readAuditPolicy(policyOf([{ level: 'RequestResponse' }], { omitManagedFields: true }));
  const record = new AuditRecord(ctx, policy(undefined, ctx.info), sink, () => 0);
  const object = { apiVersion: 'example.com/v1', kind: 'Status', metadata: { name: 'a' }, items: { apples: 2 } };
  record.answered(200, 'application/json', Buffer.from(JSON.stringify(object)));
  record.stage('ResponseComplete');
  t.strictSame(sink.events[0]?.['responseStatus'], { metadata: {}, code: 200 });
  t.strictSame(sink.events[0]?.['responseObject'], object);
  t.end();
});
