/**
 * The requests of the store benchmarks. A `StoreCalls` function prepares its keys, and returns a `Call`. Each
 * invocation of the `Call` sends one request, on the next connection in round-robin order.
 */
import type { RangeResponse, TxnResponse, WatchResponse } from '../../wire/proto/etcd-types.ts';
import type { Call, Done } from '../load/generate.ts';
import { methodOf } from '../../store/etcd/client/call-etcd.ts';
import type { StoreClient } from '../targets/store-client.ts';
import { keysBelow } from '../targets/store-target.ts';

export type StoreCalls = (clients: readonly StoreClient[], prefix: string) => Call | Promise<Call>;

export const benchValue = new Uint8Array(256).fill(97);
const keyCount = 1000;
const rangeKeys = 100;
/** etcd allows up to 128 operations in a transaction. */
const putsPerTxn = 100;
const equal = 0;
const modRevision = 2;
const leaseSeconds = 3600;

const keysOf = (prefix: string, count: number): Buffer[] =>
  Array.from({ length: count }, (_, i) => Buffer.from(`${prefix}${String(i).padStart(6, '0')}`));

/** Writes the keys, and returns the revision of each. */
async function write(client: StoreClient, keys: readonly Uint8Array[]): Promise<number[]> {
  const revisions: number[] = [];
  for (let from = 0; from < keys.length; from += putsPerTxn) {
    const success = keys.slice(from, from + putsPerTxn).map((key) => ({ requestPut: { key, value: benchValue } }));
    const { header } = await client.txn({ success });
    revisions.push(...success.map(() => header!.revision));
  }
  return revisions;
}

/** Returns a call that sends the messages round-robin. They are encoded only once. */
function inTurn(clients: readonly StoreClient[], method: string, messages: readonly object[]): Call {
  const requests = messages.map((message) => Buffer.from(methodOf(method).request.encode(message)));
  let next = 0;
  return (done) => {
    next++;
    clients[next % clients.length]!.send(method, requests[next % requests.length]!, done);
  };
}

export const puts =
  (keys = keyCount): StoreCalls =>
  (clients, prefix) =>
    inTurn(
      clients,
      'KV/Put',
      keysOf(`${prefix}put/`, keys).map((key) => ({ key, value: benchValue })),
    );

export const gets =
  (serializable: boolean): StoreCalls =>
  async (clients, prefix) => {
    const keys = keysOf(`${prefix}get/`, keyCount);
    await write(clients[0]!, keys);
    return inTurn(
      clients,
      'KV/Range',
      keys.map((key) => ({ key, serializable })),
    );
  };

export const ranges: StoreCalls = async (clients, prefix) => {
  await write(clients[0]!, keysOf(`${prefix}range/`, rangeKeys));
  return inTurn(clients, 'KV/Range', [{ ...keysBelow(`${prefix}range/`), limit: rangeKeys }]);
};

/** kube-apiserver's update transaction: put the key if its mod revision is the last one seen, and otherwise read it. */
export const transactions: StoreCalls = async (clients, prefix) => {
  const keys = keysOf(`${prefix}txn/`, keyCount);
  const revisions = await write(clients[0]!, keys);
  const { request, response } = methodOf('KV/Txn');
  let next = 0;
  return (done) => {
    const number = next++ % keyCount;
    const key = keys[number]!;
    const encoded = request.encode({
      compare: [{ target: modRevision, result: equal, key, modRevision: revisions[number] }],
      success: [{ requestPut: { key, value: benchValue } }],
      failure: [{ requestRange: { key } }],
    });
    clients[next % clients.length]!.send('KV/Txn', encoded, (error, answer) => {
      if (answer !== undefined) {
        const { succeeded, header, responses } = response.decode(answer) as TxnResponse;
        const found: RangeResponse | undefined = responses[0]?.responseRange;
        revisions[number] = succeeded ? header!.revision : (found?.kvs[0]?.modRevision ?? 0);
      }
      done(error);
    });
  };
};

/** Spreads the watchers evenly over the keys. A call puts one key, and ends when that key's watchers have the event. */
export const watches =
  (watchers: number, watchedKeys: number): StoreCalls =>
  async (clients, prefix) => {
    const keys = keysOf(`${prefix}watch/`, watchedKeys);
    const watch = methodOf('Watch/Watch');
    /** the pending calls, keyed by the number in the put's value */
    const waiting = new Map<number, { events: number; readonly done: Done }>();
    const end = (number: number, error?: Error): void => {
      const call = waiting.get(number);
      waiting.delete(number);
      call?.done(error);
    };
    await new Promise<void>((resolve, reject) => {
      let watching = 0;
      const ended = (error = new Error('the store has ended a watch')): void => {
        reject(error);
        for (const number of waiting.keys()) end(number, error);
      };
      const message = (bytes: Uint8Array): void => {
        const { created, canceled, cancelReason, events } = watch.response.decode(bytes) as WatchResponse;
        if (canceled) return ended(new Error(`the store has cancelled a watch: ${cancelReason}`));
        if (created && ++watching === watchers) resolve();
        for (const { kv } of events) {
          const number = new DataView(kv!.value.buffer, kv!.value.byteOffset).getUint32(0);
          const call = waiting.get(number);
          if (call !== undefined && --call.events === 0) end(number);
        }
      };
      const streams = clients.map((client) => client.stream('Watch/Watch', { message, ended }));
      for (let i = 0; i < watchers; i++) {
        streams[i % streams.length]!(watch.request.encode({ createRequest: { key: keys[i % watchedKeys] } }));
      }
    });
    const value = Buffer.from(benchValue);
    const put = methodOf('KV/Put').request;
    let next = 0;
    return (done) => {
      const number = next++;
      waiting.set(number, { events: watchers / watchedKeys, done });
      value.writeUInt32BE(number);
      const request = put.encode({ key: keys[number % watchedKeys], value });
      clients[number % clients.length]!.send('KV/Put', request, (error) => error && end(number, error));
    };
  };

export const leaseGrants: StoreCalls = (clients) => inTurn(clients, 'Lease/LeaseGrant', [{ TTL: leaseSeconds }]);

/** Each connection renews one lease on one stream. Responses arrive in the order of the requests. */
export const keepAlives: StoreCalls = async (clients) => {
  const streams = await Promise.all(
    clients.map(async (client): Promise<Call> => {
      const { ID } = await client.call<{ ID: bigint }>('Lease/LeaseGrant', { TTL: leaseSeconds });
      const request = methodOf('Lease/LeaseKeepAlive').request.encode({ ID });
      const waiting: Done[] = [];
      const send = client.stream('Lease/LeaseKeepAlive', {
        message: () => waiting.shift()?.(),
        ended: (error) => waiting.shift()?.(error ?? new Error('the store has ended the stream')),
      });
      return (done) => {
        waiting.push(done);
        send(request);
      };
    }),
  );
  let next = 0;
  return (done) => streams[next++ % streams.length]!(done);
};
