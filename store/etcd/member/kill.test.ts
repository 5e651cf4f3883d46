import { fork, type ChildProcess } from 'node:child_process';
import { once } from 'node:events';
import { fileURLToPath } from 'node:url';
import t from 'tap';
import { sleep, systemClock } from '../../../base/clock.ts';
import type { HashKVResponse, RangeResponse, StatusResponse } from '../../../wire/proto/etcd-types.ts';
import { bytes, TestClient, text } from '../testing/test-client.ts';
import { reserveOptions } from '../testing/test-cluster.ts';

const program = fileURLToPath(new URL('../testing/test-member-process.ts', import.meta.url));
const zero = new Uint8Array(1);

class Processes {
  readonly #options: readonly object[];
  readonly #children: (ChildProcess | undefined)[] = [];
  constructor(options: readonly object[]) {
    this.#options = options;
  }
  async start(i: number): Promise<void> {
    const child = fork(program, [JSON.stringify(this.#options[i])], { execArgv: [] });
    this.#children[i] = child;
    const ended = once(child, 'exit').then(([code]) => {
      throw new Error(`member ${i} ended with ${code}`);
    });
    ended.catch(() => {});
    await Promise.race([once(child, 'message'), ended]);
  }
  async kill(i: number): Promise<void> {
    const child = this.#children[i];
    if (child === undefined || child.exitCode !== null || child.signalCode !== null) return;
    const gone = once(child, 'exit');
    child.kill('SIGKILL');
    await gone;
  }
}

/** Waits until a member other than `except` reports that it is the leader, and returns its index. */
async function leaderOf(clients: readonly TestClient[], except = -1): Promise<number> {
  for (const endMs = systemClock.monotonicMs() + 60_000; systemClock.monotonicMs() < endMs; await sleep(50)) {
    for (const [i, client] of clients.entries()) {
      if (i === except) continue;
      const status = await client.call<StatusResponse>('Maintenance/Status', {}).catch(() => undefined);
      if (status?.leader && status.leader === status.header?.memberId) return i;
    }
  }
  throw new Error('no leader after a minute');
}

t.setTimeout(300_000); // only catches a hang; busy machines are slow

void t.test('acknowledged writes apply exactly once despite kill -9 of the leader, then all members', async (t) => {
  const { options, remove } = await reserveOptions(3);
  const processes = new Processes(options);
  const clients = options.map((o) => new TestClient(o.listenClientUrls[0]!));
  t.teardown(async () => {
    for (const client of clients) client.close();
    await Promise.all([0, 1, 2].map((i) => processes.kill(i)));
    await remove();
  });
  await Promise.all([0, 1, 2].map((i) => processes.start(i)));
  const leader = await leaderOf(clients);
  const acknowledged: string[] = [];
  const writing = { on: true };
  const writers = [0, 1, 2]
    .filter((i) => i !== leader)
    .map(async (i) => {
      for (let n = 0; writing.on; n++) {
        const key = `w${i}-${n}`;
        await clients[i]!.call('KV/Put', { key: bytes(key), value: bytes(key) });
        acknowledged.push(key);
      }
    });
  await sleep(300);
  await processes.kill(leader);
  const killedAt = acknowledged.length;
  await leaderOf(clients, leader);
  await processes.start(leader);
  await sleep(200);
  writing.on = false;
  await Promise.all(writers);
  t.ok(acknowledged.length > killedAt, 'writes continued at the other members, without an error');

  await Promise.all([0, 1, 2].map((i) => processes.kill(i)));
  await Promise.all([0, 1, 2].map((i) => processes.start(i)));
  await leaderOf(clients);
  const found = await clients[0]!.call<RangeResponse>('KV/Range', { key: zero, rangeEnd: zero });
  const keys = new Set(found.kvs.map((kv) => text(kv.key)));
  const lost = acknowledged.filter((key) => !keys.has(key));
  t.strictSame(lost, [], `none of ${acknowledged.length} acknowledged writes is lost`);
  t.equal(found.header?.revision, keys.size + 1, 'each write made one revision');
  const revision = found.header!.revision;
  const hashes = new Set<number>();
  for (const client of clients) {
    await client.call('KV/Range', { key: zero }); // brings the member up to date
    hashes.add((await client.call<HashKVResponse>('Maintenance/HashKV', { revision })).hash);
  }
  t.equal(hashes.size, 1, 'all members have the same hash');
});
