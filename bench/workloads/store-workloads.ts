import { once } from 'node:events';
import { createServer, type ServerHttp2Stream } from 'node:http2';
import type { AddressInfo } from 'node:net';
import { growHeapFast } from '../../base/system/heap-growth.ts';
import { repeat } from '../load/generate.ts';
import type { Workload } from '../load/measure.ts';
import { StoreClient } from '../targets/store-client.ts';
import { connect, type StoreTarget } from '../targets/store-target.ts';
import { gets, keepAlives, leaseGrants, puts, ranges, transactions, watches, type StoreCalls } from './store-calls.ts';

export type StoreWorkload = Workload<StoreTarget>;

const connectionsMax = 8;
/** Limits each phase of a workload to about 70 MB of writes, because a store keeps all revisions until a compaction. */
const writesMax = 200_000;
const watchers = 1000;
const coldCalls = 3000;

function workload(name: string, calls: StoreCalls, settings: Omit<StoreWorkload, 'name' | 'open'>): StoreWorkload {
  return {
    name,
    ...settings,
    async open(target) {
      const clients = await connect(target, Math.min(connectionsMax, settings.inFlight));
      const close = (): void => clients.forEach((client) => client.close());
      try {
        return { call: await calls(clients, target.prefix), close };
      } catch (error) {
        close();
        throw error;
      }
    },
  };
}

const cold = { callsMax: coldCalls, isCold: true } as const;
const writing = { callsMax: writesMax };

/**
 * The workloads of `kuorum bench`. Concurrent puts come before sequential ones, because concurrent puts warm a store up
 * sooner.
 */
export const storeWorkloads: readonly StoreWorkload[] = [
  workload('first 3,000 puts', puts(), { ...cold, inFlight: 16 }),
  workload('puts', puts(), { ...writing, inFlight: 128, rate: 2000 }),
  workload('puts', puts(), { ...writing, inFlight: 1 }),
  workload('linearizable gets', gets(false), { inFlight: 128, rate: 4000 }),
  workload('serializable gets', gets(true), { inFlight: 128, rate: 4000 }),
  workload('transactions', transactions, { ...writing, inFlight: 64, rate: 1000 }),
  workload('ranges of 100 keys', ranges, { inFlight: 32, rate: 500 }),
  workload('watch events of 1,000 keys', watches(watchers, watchers), { ...writing, inFlight: 64, rate: 1000 }),
];

/** `npm run bench` adds this workload and `furtherWorkloads` to those of `kuorum bench`. */
export const singleColdPuts = workload('first 3,000 puts', puts(), { ...cold, inFlight: 1 });
export const furtherWorkloads: readonly StoreWorkload[] = [
  workload('first 3,000 transactions', transactions, { ...cold, inFlight: 16 }),
  workload('puts', puts(), { ...writing, inFlight: 1000 }),
  workload('puts of 100,000 keys', puts(100_000), { ...writing, inFlight: 100 }),
  workload('watch events of one key', watches(watchers, 1), { inFlight: 8, eventsPerCall: watchers }),
  workload('lease keep-alives', keepAlives, { inFlight: 100 }),
  workload('lease grants', leaseGrants, { callsMax: 10_000, inFlight: 64 }),
];

/**
 * Warms up the load generator against a server in this process, so that V8 optimizes its code. Otherwise the
 * generator's slow start would make the first measured store look slow.
 */
export async function warmGenerator(): Promise<void> {
  // with a small heap, large responses make the generator spend more CPU time on GC than the store uses in total
  growHeapFast();
  const server = createServer().on('stream', (stream: ServerHttp2Stream) => {
    stream.on('error', () => {}).resume();
    stream.respond({ 'content-type': 'application/grpc' }, { waitForTrailers: true });
    stream.on('wantTrailers', () => stream.sendTrailers({ 'grpc-status': 0 })).end(Buffer.alloc(5));
  });
  await once(server.listen(0, '127.0.0.1'), 'listening');
  const client = new StoreClient(`http://127.0.0.1:${(server.address() as AddressInfo).port}`);
  try {
    await repeat(await puts()([client], '/'), coldCalls, 16);
  } finally {
    client.close();
    server.close();
  }
}
