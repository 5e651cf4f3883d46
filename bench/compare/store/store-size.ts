/**
 * Shows how one member's CPU time and memory grow when the number of keys, connections or watchers rises tenfold.
 * It takes ten minutes and 8 GB of memory, and needs `ulimit -n` above 10,000.
 *
 *     npm run bench -- store-size [--only keys] [--etcd PROGRAM]
 */
import { refuseUsage, scriptFlags } from '../../../base/testing/script-flags.ts';
import { numbered, repeat } from '../../load/generate.ts';
import { cpuSeconds, residentBytes } from '../../load/process-usage.ts';
import { StoreClient } from '../../targets/store-client.ts';
import { type StoreMember, StoreProcesses } from '../../targets/store-processes.ts';
import { puts, watches } from '../../workloads/store-calls.ts';
import { fill } from './big-store.ts';

interface Growth {
  /** the smaller of the two measured sizes */
  readonly size: number;
  /** runs the workload. Connections that it adds to `clients` stay open until the member has been measured */
  work(member: StoreMember, count: number, clients: StoreClient[]): Promise<unknown>;
}

const inFlight = 128;
const callsEach = 10;
const startTimeoutMs = 900_000;

const growths: Record<string, Growth> = {
  // as in a real cluster, the keys share a prefix and are not written in sorted order
  keys: {
    size: 1_000_000,
    work: (member, count) => fill(member, count, (i) => `/registry/bench/${(i * 7919) % count}`),
  },
  connections: {
    size: 1000,
    async work({ clientUrl }, count, clients) {
      const connect = async (): Promise<number> => clients.push(await new StoreClient(clientUrl).connect());
      await repeat(numbered(connect), count, inFlight);
      return repeat(await puts()(clients, '/'), count * callsEach, inFlight);
    },
  },
  watchers: {
    size: 10_000,
    work: async ({ client }, count) => repeat(await watches(count, count)([client], '/'), count, inFlight),
  },
};

const { values: flags } = scriptFlags(import.meta.url, {
  options: { only: { type: 'string' }, etcd: { type: 'string' } },
});
if (flags.only !== undefined && !Object.hasOwn(growths, flags.only))
  refuseUsage(`--only must be one of ${Object.keys(growths).join(', ')}`);
const usageOf = ({ process: { pid } }: StoreMember): object => ({
  'CPU s': cpuSeconds(pid!),
  MiB: Math.round(residentBytes(pid!) / 2 ** 20),
});

const rows: Record<string, object> = {};
for (const [name, growth] of Object.entries(growths).filter(([each]) => each === (flags.only ?? each))) {
  for (const count of [growth.size, 10 * growth.size]) {
    const options = { etcd: flags.etcd, env: { ETCD_QUOTA_BACKEND_BYTES: String(8 * 2 ** 30) } };
    const group = await StoreProcesses.start(flags.etcd === undefined ? 'kuorum' : 'etcd', 1, options);
    const member = group.members[0]!;
    const clients = new Array<StoreClient>();
    try {
      await growth.work(member, count, clients);
      rows[`${count} ${name}`] = usageOf(member);
      if (name !== 'keys') continue;
      await group.signal(member, 'SIGTERM');
      group.restart(member);
      await group.healthy(startTimeoutMs);
      rows[`restart with ${count} keys`] = usageOf(member);
    } finally {
      for (const client of clients) client.close();
      await group.stop();
    }
  }
}
console.table(rows);
