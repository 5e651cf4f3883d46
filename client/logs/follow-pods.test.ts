import t from 'tap';
import type { Pod } from '../../api/types/core-v1.ts';
import { sleep, systemClock, type Clock } from '../../base/clock.ts';
import { seededRandom } from '../../base/random.ts';
import { eventually } from '../../testing/eventually.ts';
import { createKubeClient } from '../kube-client.ts';
import { pods } from '../resources.ts';
import { FakeApiServer } from '../testing/fake-api-server.ts';
import { ApiError } from '../types.ts';
import { podLogs } from './pod-logs.ts';

const fastClock: Clock = { ...systemClock, after: (ms, action) => systemClock.after(ms / 200, action) };

interface Run {
  readonly lines: { atMs: number; text: string }[];
  hasEnded: boolean;
}

/** Plays the kubelet of one container. */
class Node {
  readonly runs: Run[] = [{ lines: [], hasEnded: false }];
  isDown = false;
  /** a stream breaks when this number changes */
  breaks = 0;
  #nowMs = Date.UTC(2026, 0, 2);

  get texts(): string[] {
    return this.runs.flatMap(({ lines }) => lines.map(({ text }) => text));
  }

  get pod(): Pod {
    const ended = (run: number) => ({ terminated: { exitCode: 1, containerID: `c${run}` } });
    const last = this.runs.length - 1;
    const status = {
      name: 'app',
      containerID: `c${last}`,
      state: this.runs[last]!.hasEnded ? ended(last) : { running: {} },
      lastState: last > 0 ? ended(last - 1) : {},
    };
    return { metadata: { name: 'a', namespace: 'default' }, status: { containerStatuses: [status] } } as Pod;
  }

  write(afterMs: number): void {
    this.#nowMs += afterMs;
    this.runs.at(-1)!.lines.push({ atMs: this.#nowMs, text: `${this.runs.length}.${this.texts.length}` });
  }

  open(path: string, signal: AbortSignal): AsyncIterable<Buffer> {
    const query = new URLSearchParams(path.split('?')[1]);
    if (this.isDown) throw new ApiError(0, '', 'connection refused');
    const run = this.runs.at(query.has('previous') ? -2 : -1);
    if (run === undefined) throw new ApiError(400, 'BadRequest', 'no previous container');
    const sinceMs = Date.parse(query.get('sinceTime') ?? '1970');
    return this.#send(run, sinceMs, query.has('follow'), this.breaks, signal);
  }

  async *#send(run: Run, sinceMs: number, follow: boolean, breaks: number, signal: AbortSignal) {
    for (let sent = 0; !signal.aborted;) {
      if (this.breaks !== breaks) throw new ApiError(0, '', 'connection reset');
      const line = run.lines[sent];
      if (line === undefined && (run.hasEnded || !follow)) return;
      if (line === undefined) await sleep(1);
      else if (run.lines[sent++]!.atMs >= sinceMs)
        yield Buffer.from(`${new Date(line.atMs).toISOString()} ${line.text}\n`);
    }
  }
}

/** Follows a container through restarts and outages, while its status lags. Returns the printed and written lines. */
async function follow(seed: number): Promise<[string[], string[]]> {
  const random = seededRandom(seed);
  const server = new FakeApiServer([pods]);
  const client = createKubeClient({ servers: [await server.listen()] });
  const node = new Node();
  const printed: string[] = [];
  const report = (): void => void server.store.patch(pods, 'default', 'a', node.pod, '');
  let steps = 0;
  const isOver = (): boolean => steps >= 60;
  const step = (): void => {
    if (isOver()) return;
    steps++;
    const choice = random.below(10);
    const run = node.runs.at(-1)!;
    // a node keeps two runs of a container, so nobody could read the lines of a third
    const mayRestart = node.runs.at(-2)?.lines.every(({ text }) => printed.includes(text)) ?? true;
    if (choice < 4 && !run.hasEnded) node.write([0, 1, 400][random.below(3)]!);
    else if (choice < 5 && !run.hasEnded) run.hasEnded = true;
    else if (choice < 5 && mayRestart) node.runs.push({ lines: [], hasEnded: false });
    else if (choice < 7) report();
    else if (choice < 8) node.breaks++;
    else node.isDown = choice === 8 && random.below(2) === 0;
  };
  const started = Promise.withResolvers<void>();
  let requests = 0;
  const stream = async (path: string, signal?: AbortSignal) => {
    if (requests++ === 0) started.resolve();
    else for (let i = random.below(4); i > 0; i--) step();
    return node.open(path, signal!);
  };
  await client.resource(pods).create(node.pod);
  const abort = new AbortController();
  const options = { client: { ...client, stream }, scope: {}, follow: true, clock: fastClock, signal: abort.signal };
  const reading = (async () => {
    for await (const lines of podLogs(options)) printed.push(...lines.map(({ text }) => text));
  })();
  await started.promise;
  for (; !isOver(); await sleep(random.below(3))) step();
  node.isDown = false;
  report();
  const hasAll = (): boolean => node.texts.every((text) => printed.includes(text));
  await eventually('all lines are printed', hasAll, 20_000).catch(() => {});
  await sleep(20);
  abort.abort();
  await reading;
  await client.close();
  await server.close();
  return [printed, node.texts];
}

void t.test('following a container prints each line once and in order', async (t) => {
  const seeds = Array.from({ length: 50 }, (_, seed) => seed);
  const results = await Promise.all(seeds.map(follow));
  for (const [seed, [printed, written]] of results.entries()) t.strictSame(printed, written, `seed ${seed}`);
});

void t.test('a container that appears while the limit is reached is followed when another ends', async (t) => {
  const server = new FakeApiServer([pods]);
  const client = createKubeClient({ servers: [await server.listen()] });
  t.teardown(() => client.close().then(() => server.close()));
  const nodes = { old: new Node(), new: new Node() };
  const create = (name: keyof typeof nodes) => {
    nodes[name].write(1);
    return client.resource(pods).create({ ...nodes[name].pod, metadata: { name, namespace: 'default' } });
  };
  const stream = async (path: string, signal?: AbortSignal) =>
    nodes[path.includes('/old/') ? 'old' : 'new'].open(path, signal!);
  await create('old');
  const abort = new AbortController();
  const onProblem = (): void => {
    nodes.old.runs[0]!.hasEnded = true;
    server.store.patch(pods, 'default', 'old', { status: nodes.old.pod.status }, '');
  };
  const options = { scope: {}, follow: true, clock: fastClock, signal: abort.signal, sourcesMax: 1, onProblem };
  const seen: string[] = [];
  for await (const lines of podLogs({ ...options, client: { ...client, stream } })) {
    seen.push(...lines.map(({ source }) => source.pod));
    if (seen.length === 1) await create('new');
    else abort.abort();
  }
  t.strictSame(seen, ['old', 'new']);
});
