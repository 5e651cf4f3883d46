/** Repeatedly kills a member with SIGKILL during all kinds of writes. Its data on disk must be consistent each time. */
import { join } from 'node:path';
import t from 'tap';
import type { Test } from 'tap';
import { bytes, TestClient } from '../../store/etcd/testing/test-client.ts';
import { type EtcdProcessesOptions, startMember } from '../../testing/etcd-process.ts';
import { kuorum } from '../../testing/local-cluster.ts';
import { freePort } from '../../testing/ports.ts';
import { temporaryFolder } from '../../testing/temporary-folder.ts';

t.setTimeout(700_000); // only catches a hang; busy machines are slow
const writers = 8;
const writesEach = 120;

/** Sends puts, deletions, transactions, lease requests and compactions until the member is gone. */
async function write(client: TestClient, writer: number, onWrite: () => void): Promise<void> {
  const put = (key: string, value: string, lease = 0n) =>
    client.call('KV/Put', { key: bytes(key), value: bytes(value), lease });
  const kinds: ((i: number, key: string) => Promise<unknown>)[] = [
    (i, key) => put(key, `${writer}-${i}`),
    (_, key) => client.call('KV/DeleteRange', { key: bytes(key), rangeEnd: bytes(`${key}~`) }),
    (i, key) =>
      client.call('KV/Txn', {
        compare: [{ key: bytes(key), target: 0, result: 1, version: 3 }],
        success: [
          { requestPut: { key: bytes(key), value: bytes(`t${i}`) } },
          { requestDeleteRange: { key: bytes('l3') } },
        ],
        failure: [{ requestPut: { key: bytes('other'), value: bytes(String(i)) } }],
      }),
    async (i) => {
      const { ID } = await client.call<{ ID: bigint }>('Lease/LeaseGrant', { TTL: 1 + (i % 3) });
      try {
        await put(`l${writer}`, String(i), ID);
        if (i % 2 === 0) await client.call('Lease/LeaseRevoke', { ID });
      } catch (error) {
        // on a busy machine the lease may have expired
        if (!String(error).includes('requested lease not found')) throw error;
      }
    },
    async (_, key) => {
      const { header } = await client.call<{ header: { revision: number } }>('KV/Range', { key: bytes(key) });
      if (writer === 0 && header.revision > 60) await client.call('KV/Compact', { revision: header.revision - 50 });
    },
  ];
  for (let i = 0; ; i++) {
    await kinds[i % kinds.length]!(i, `k${(writer * 7 + i) % 40}`);
    onWrite();
  }
}

async function runAndKill(t: Test, options: Partial<EtcdProcessesOptions>): Promise<void> {
  const member = await startMember(t, options);
  const client = new TestClient(member.url);
  let written = 0;
  const kill = (): void => {
    if (++written === writers * writesEach) member.kill('SIGKILL');
  };
  const ends = await Promise.allSettled(Array.from({ length: writers }, (_, writer) => write(client, writer, kill)));
  client.close();
  await member.stop(); // in case all writers failed before `kill` sent the signal
  t.ok(written >= writers * writesEach, `${written} writes; ${String((ends[0] as PromiseRejectedResult).reason)}`);
}

void t.test('kuorum verify finds consistent data after each kill -9', async (t) => {
  const folder = temporaryFolder(t);
  const dataDir = join(folder, 'm');
  const existing = { name: 'm', peerUrl: `http://127.0.0.1:${await freePort()}`, dataDir };
  for (const snapshotCount of [10_000, 50, 50]) {
    await runAndKill(t, { existing, flags: [`--snapshot-count=${snapshotCount}`] });
    const { code, stdout, stderr } = await kuorum(['verify', dataDir]);
    t.equal(code, 0, `${stdout}${stderr}`);
    t.match(stdout, /log against store: all \d+ entries replayed and compared[^]*sound/);
  }
});
