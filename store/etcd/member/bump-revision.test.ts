import { cp, rm } from 'node:fs/promises';
import { join } from 'node:path';
import t from 'tap';
import { silentLog } from '../../../base/log.ts';
import { seededRandom } from '../../../base/random.ts';
import type { RangeResponse } from '../../../wire/proto/etcd-types.ts';
import { bytes } from '../testing/test-client.ts';
import { grow, refusal, start, zero } from '../testing/test-membership.ts';
import { verifyDirectory } from '../verify/verify-directory.ts';
import { bumpRevision, forceNewCluster } from './member.ts';

t.setTimeout(300_000); // only catches a hang; busy machines are slow

const everything = { key: zero, rangeEnd: zero };

for (const seed of [1, 2, 3]) {
  void t.test(`a bump keeps all keys, hides earlier revisions, and reaches new members (seed ${seed})`, async (t) => {
    const random = seededRandom(seed);
    const { cluster, client } = await start(t, 2);
    const { dataDir } = cluster.optionsOf(0);
    const store = join(dataDir, 'store');
    const oldStore = join(dataDir, '..', 'old-store');
    await client(0).call('Lease/LeaseGrant', { ID: 7n, TTL: 3600 });
    await cluster.stopMember(0);
    await cp(store, oldStore, { recursive: true });
    await cluster.startMember(0);
    await cluster.leader();
    for (let i = 0; i < 40; i++) {
      const key = bytes(`k${Math.floor(random.next() * 8)}`);
      if (random.next() < 0.3) await client(1).call('KV/DeleteRange', { key });
      else await client(1).call('KV/Put', { key, value: bytes(`${i}`), lease: random.next() < 0.3 ? 7n : 0n });
    }
    const { kvs } = await client(1).call<RangeResponse>('KV/Range', everything);
    await client(0).call('Maintenance/Alarm', { action: 1, memberID: 9n, alarm: 1 + (seed % 2) });
    await Promise.all([cluster.stopMember(0), cluster.stopMember(1)]);
    // as after a power failure, only the log has the last writes
    await rm(store, { recursive: true });
    await cp(oldStore, store, { recursive: true });

    await forceNewCluster(dataDir, silentLog);
    for (let run = 0; run < seed; run++) await bumpRevision(dataDir, 1e9, silentLog);
    t.strictSame((await verifyDirectory(dataDir, 'member')).faults, []);

    await cluster.startMember(0);
    await cluster.leader();
    const joined = client(await grow(cluster, client(0)));
    await cluster.settled();
    t.strictSame((await joined.call<RangeResponse>('KV/Range', everything)).kvs, kvs);
    t.match(await refusal(joined.call('KV/Range', { ...everything, revision: 1000 })), /has been compacted/);
    t.hasStrict(await joined.call('KV/Put', { key: bytes('k0') }), { header: { revision: 1e9 + 1 } });
    t.equal(new Set((await cluster.settled()).map(({ hash }) => hash)).size, 1);
    await cluster.stopMember(0);
    t.strictSame((await verifyDirectory(dataDir, 'member')).faults, []);
  });
}
