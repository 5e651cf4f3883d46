import t, { type Test } from 'tap';
import type { Pod } from '../../api/types/core-v1.ts';
import { systemClock } from '../../base/clock.ts';
import { createKubeClient } from '../kube-client.ts';
import { pods } from '../resources.ts';
import { FakeApiServer } from '../testing/fake-api-server.ts';
import { ApiError, type KubeClient } from '../types.ts';
import { podLogs, TooManyLogsError } from './pod-logs.ts';

const pod = (name: string, containerID: string, labels: Record<string, string> = { app: 'web' }): Pod => ({
  metadata: { name, namespace: 'default', labels },
  spec: { containers: [{ name: 'app' }] },
  status: {
    phase: 'Running',
    containerStatuses: [
      { name: 'app', image: '', imageID: '', ready: true, restartCount: 0, containerID, state: { running: {} } },
    ],
  },
});

const isWeb = ({ metadata }: Pod): boolean => metadata?.labels?.['app'] === 'web';

const line = (second: number, text: string): string => `2026-01-02T03:04:0${second}Z ${text}\n`;

async function startClient(t: Test, server = new FakeApiServer([pods])): Promise<KubeClient> {
  const client = createKubeClient({ servers: [await server.listen()] });
  t.teardown(async () => {
    await client.close();
    await server.close();
  });
  return client;
}

/** Answers each request for a log with the next text for its pod. A trailing `…` means that the stream stays open. */
function withLogs(client: KubeClient, logs: Record<string, (string | Error)[]>, requests: string[] = []): KubeClient {
  return {
    ...client,
    stream: async (path, signal) => {
      if (path.includes('previous=true')) throw new ApiError(400, 'BadRequest', 'no previous container');
      requests.push(path);
      const name = /pods\/([^/]+)\/log/.exec(path)?.[1] ?? '';
      const text = logs[name]?.shift();
      if (text instanceof Error) throw text;
      return (async function* () {
        if (text !== undefined) yield Buffer.from(text.replace(/…$/, ''));
        if (text === undefined || text.endsWith('…')) {
          await new Promise<void>((resolve) => signal?.addEventListener('abort', () => resolve(), { once: true }));
        }
      })();
    },
  };
}

void t.test('podLogs merges and follows the logs of matching pods, including pods created later', async (t) => {
  const client = await startClient(t);
  for (const each of [pod('a', 'a1'), pod('b', 'b1'), pod('other', 'o1', { app: 'db' })]) {
    await client.resource(pods).create(each);
  }
  const requests: string[] = [];
  const logs = withLogs(
    client,
    {
      // three responses: the earlier lines, a stream that breaks, and the resumed stream, which repeats the last line
      a: [line(1, 'a1') + line(4, 'a4'), line(4, 'a4') + line(5, 'a5'), `${line(5, 'a5')}${line(6, 'a6')}…`],
      b: [line(2, 'b2') + line(3, 'b3')],
      c: [`${line(7, 'c7')}…`],
    },
    requests,
  );
  const abort = new AbortController();
  const joined: string[] = [];
  const texts: string[] = [];
  const options = { client: logs, scope: { namespace: 'default', includes: isWeb }, follow: true };
  const onSource = ({ pod }: { pod: string }, change: string): void => void joined.push(`${change} ${pod}`);
  for await (const lines of podLogs({ ...options, signal: abort.signal, onSource })) {
    texts.push(...lines.map(({ text }) => text));
    if (texts.at(-1) === 'a5') await client.resource(pods).create(pod('c', 'c1'));
    if (texts.includes('c7') && texts.includes('a6')) abort.abort();
  }
  t.strictSame(texts.slice(0, 5), ['a1', 'b2', 'b3', 'a4', 'a5']);
  t.strictSame(texts.slice(5).sort(), ['a6', 'c7']);
  t.strictSame(joined, ['found a', 'found b', 'joins c']);
  t.ok(requests.some((path) => path.includes('/a/log') && path.includes('sinceTime=2026-01-02T03%3A04%3A05Z')));
});

void t.test(
  'following only new lines survives a restart of the kubelet, and asks for the lines of the gap',
  async (t) => {
    const client = await startClient(t);
    await client.resource(pods).create(pod('a', 'a1'));
    const requests: string[] = [];
    const unknown = new ApiError(404, 'NotFound', 'pod "a" does not exist');
    const logs = withLogs(client, { a: ['', unknown, `${line(1, 'a1')}…`] }, requests);
    const abort = new AbortController();
    const options = { client: logs, scope: {}, follow: true, range: { tailLines: 0 }, signal: abort.signal };
    for await (const lines of podLogs(options)) if (lines[0]?.text === 'a1') abort.abort();
    const ranges = requests.map((path) => /&(\w+)=\d+$/.exec(path)?.[1]);
    t.strictSame(ranges, ['tailLines', 'sinceSeconds', 'sinceSeconds']);
  },
);

void t.test(
  'following only new lines shows the whole next run of a container that waits for its restart',
  async (t) => {
    const server = new FakeApiServer([pods]);
    const client = await startClient(t, server);
    const waiting = pod('a', 'a1');
    waiting.status!.containerStatuses![0]!.state = { terminated: { exitCode: 1, containerID: 'a1' } };
    await client.resource(pods).create(waiting);
    const requests: string[] = [];
    const abort = new AbortController();
    const onSource = (): void => void server.store.patch(pods, 'default', 'a', pod('a', 'a2'), '');
    const logs = withLogs(client, { a: [`${line(1, 'panic')}…`] }, requests);
    const options = { client: logs, scope: {}, follow: true, range: { tailLines: 0 }, signal: abort.signal, onSource };
    for await (const _ of podLogs(options)) abort.abort();
    t.match(requests, [/&sinceSeconds=\d+$/]);
  },
);

void t.test('podLogs stops following a pod that was deleted while its earlier lines were printed', async (t) => {
  const client = await startClient(t);
  await client.resource(pods).create(pod('a', 'a1'));
  const gone = new ApiError(404, 'NotFound', 'pods "a" not found');
  const logs = withLogs(client, { a: [line(1, 'a1'), ...Array.from({ length: 100 }, () => gone)] });
  const abort = new AbortController();
  const onSource = (_: unknown, change: string): void => void (change === 'ends' && abort.abort());
  for await (const _ of podLogs({ client: logs, scope: {}, follow: true, signal: abort.signal, onSource }))
    await client.resource(pods).delete('a', 'default');
  t.ok(abort.signal.aborted);
});

void t.test('podLogs reports a log that cannot be read, and refuses to read too many logs at once', async (t) => {
  const client = await startClient(t);
  for (const each of [pod('a', 'a1'), pod('b', 'b1')]) await client.resource(pods).create(each);
  const problems: string[] = [];
  const logs = withLogs(client, { a: [new ApiError(500, '', 'the node is gone')], b: [line(1, 'b1')] });
  const options = { client: logs, scope: {}, signal: new AbortController().signal };
  const texts: string[] = [];
  const onProblem = (message: string): void => void problems.push(message);
  for await (const lines of podLogs({ ...options, onProblem })) texts.push(...lines.map(({ text }) => text));
  t.strictSame([texts, problems], [['b1'], ['the node is gone']]);
  await t.rejects(podLogs({ ...options, sourcesMax: 1 }).next(), TooManyLogsError);
});

void t.test('podLogs reports an error once while its retries fail in the same way', async (t) => {
  const client = await startClient(t);
  await client.resource(pods).create(pod('a', 'a1'));
  const down = new ApiError(502, '', 'down');
  const logs = withLogs(client, { a: ['', down, down, line(1, 'back'), down, `${line(2, 'last')}…`] });
  const abort = new AbortController();
  const problems: string[] = [];
  const onProblem = (message: string): void => void problems.push(message);
  for await (const lines of podLogs({ client: logs, scope: {}, follow: true, signal: abort.signal, onProblem })) {
    if (lines.at(-1)?.text === 'last') abort.abort();
  }
  t.strictSame(problems, ['down', 'down'], 'once for each outage');
});

void t.test('podLogs reports an outage while it waits for pods', async (t) => {
  const server = new FakeApiServer([pods]);
  const client = await startClient(t, server);
  const abort = new AbortController();
  const problems: string[] = [];
  const onProblem = (message: string): void => {
    problems.push(message);
    abort.abort();
  };
  const clock = { ...systemClock, monotonicMs: () => systemClock.monotonicMs() * 1000 };
  const onWaiting = (): void => void server.close();
  await podLogs({ client, scope: {}, follow: true, signal: abort.signal, clock, onProblem, onWaiting }).next();
  t.match(problems, [/^cannot watch for new pods/]);
});

void t.test('if listing nodes is forbidden, podLogs fails only when asked for the logs of deleted pods', async (t) => {
  const list = async (ref: unknown) => {
    if (ref === pods) return { metadata: {}, items: [] };
    throw new ApiError(403, 'Forbidden', 'nodes is forbidden');
  };
  const client = { resource: (ref: unknown) => ({ list: () => list(ref) }) } as unknown as KubeClient;
  const options = { client, scope: { namespace: 'default' }, signal: new AbortController().signal };
  t.equal((await podLogs(options).next()).done, true);
  await t.rejects(podLogs({ ...options, deleted: true }).next(), { message: 'nodes is forbidden' });
});
