import { linkedAbort } from '../../../base/abort.ts';
import { type CallContext, GrpcError, grpcCode } from '../../../wire/grpc/server.ts';
import type { RangeRequest, ResponseHeader, TxnResponse } from '../../../wire/proto/etcd-types.ts';
import type { Loose } from '../../../wire/proto/load.ts';
import { keyBytes, keyName, keyRange } from '../../mvcc/key-name.ts';
import { sortOrder, sortTarget } from '../../mvcc/range.ts';
import type { StoreEvent } from '../../mvcc/types.ts';
import type { MemberContext } from '../driver/member-context.ts';
import { etcdError } from '../state-machine/errors.ts';
import type { LocalCalls } from './local-calls.ts';
import type { WatchHub, WatchOptions } from '../watches/watch-hub.ts';

/**
 * A place in the queue of a lock or an election. The keys are laid out as in etcd's client library: each waiting
 * client has a leased key under the queue's prefix, and the oldest key holds the lock.
 *
 *     lock "a", leases 1f and 2c            a/1f   created at 7   holds
 *                                           a/2c   created at 9   waits until nothing older than 9 is left
 */
export interface Place {
  readonly prefix: Uint8Array;
  readonly key: Uint8Array;
  /** the key's create revision */
  readonly revision: number;
  readonly lease: bigint;
}

/** the TTL in seconds of the lease that is granted if a request names no lease */
const ownLeaseTtl = 60;
const compareEqual = 0;
const compareCreate = 1;

/**
 * Returns the range of all keys with this prefix. The prefix ends with a slash, so its last byte can be incremented.
 */
function underPrefix(prefix: Uint8Array): { key: Uint8Array; rangeEnd: Uint8Array } {
  const rangeEnd = prefix.slice();
  rangeEnd[rangeEnd.length - 1]! += 1;
  return { key: prefix, rangeEnd };
}

export const oldestUnder = (prefix: Uint8Array): Loose<RangeRequest> => ({
  ...underPrefix(prefix),
  sortOrder: sortOrder.ascend,
  sortTarget: sortTarget.create,
  limit: 1,
});

export const prefixOf = (name: Uint8Array): Uint8Array => keyBytes(`${keyName(name)}/`);

/** Returns `lease`, or grants a new lease if it is 0. */
export async function leaseOf(calls: LocalCalls, lease: bigint, call: CallContext): Promise<bigint> {
  return lease === 0n ? (await calls.leaseGrant({ TTL: ownLeaseTtl }, call)).ID : lease;
}

/** Adds a key to the queue. If the lease already has a key there, reuses it, and returns its value as `found`. */
export async function enter(
  calls: LocalCalls,
  wanted: { name: Uint8Array; lease: bigint; value: Uint8Array },
  call: CallContext,
): Promise<{ place: Place; header: ResponseHeader | undefined; found: Uint8Array | undefined }> {
  const prefix = prefixOf(wanted.name);
  const lease = await leaseOf(calls, wanted.lease, call);
  const key = keyBytes(`${keyName(prefix)}${lease.toString(16)}`);
  const { header, succeeded, responses } = await calls.txn(
    {
      compare: [{ key, target: compareCreate, result: compareEqual, createRevision: 0 }],
      success: [{ requestPut: { key, value: wanted.value, lease } }],
      failure: [{ requestRange: { key } }],
    },
    call,
  );
  const there = succeeded ? undefined : responses[0]?.responseRange?.kvs[0];
  const revision = there?.createRevision ?? header?.revision ?? 0;
  return { place: { prefix, key, revision, lease }, header, found: there?.value };
}

/** Puts the key, or deletes it if `operation` has no `put`. Does neither unless its create revision is `revision`. */
export const whileHeld = (
  calls: LocalCalls,
  { key, revision }: Pick<Place, 'key' | 'revision'>,
  operation: { put?: { value: Uint8Array; lease: bigint } },
  call: CallContext,
): Promise<TxnResponse> =>
  calls.txn(
    {
      compare: [{ key, target: compareCreate, result: compareEqual, createRevision: revision }],
      success: [operation.put ? { requestPut: { key, ...operation.put } } : { requestDeleteRange: { key } }],
    },
    call,
  );

/**
 * Resolves with the current header once the queue has no older key. Rejects with `expired` as the error text if our own
 * key is deleted first. Also rejects if the caller gives up or this member stops. It then deletes the key, which would
 * block later waiters.
 */
export async function waitForTurn(
  { hub, leaving, lockWaiters }: MemberContext,
  calls: LocalCalls,
  place: Place,
  expired: string,
  call: CallContext,
): Promise<ResponseHeader | undefined> {
  const { controller, unlink } = linkedAbort([call.signal, leaving]);
  lockWaiters.count++;
  try {
    return await untilOldest({ calls, hub, signal: controller.signal }, place, expired, call);
  } catch (error) {
    await whileHeld(calls, place, {}, call).catch(() => {});
    throw leaving.aborted ? etcdError('stopped') : error;
  } finally {
    lockWaiters.count--;
    unlink();
  }
}

async function untilOldest(
  { calls, hub, signal }: { calls: LocalCalls; hub: WatchHub; signal: AbortSignal },
  { prefix, key, revision }: Place,
  expired: string,
  call: CallContext,
): Promise<ResponseHeader | undefined> {
  const older = {
    ...underPrefix(prefix),
    sortOrder: sortOrder.descend,
    sortTarget: sortTarget.create,
    limit: 1,
    keysOnly: true,
    maxCreateRevision: revision - 1,
  };
  for (;;) {
    call.signal.throwIfAborted(); // `signal` only ends a wait, so that a holder keeps its key when the member stops
    const { header, responses } = await calls.txn(
      { success: [{ requestRange: older }, { requestRange: { key, keysOnly: true } }] },
      call,
    );
    const before = responses[0]?.responseRange?.kvs[0];
    const own = responses[1]?.responseRange?.kvs[0];
    if (own?.createRevision !== revision) throw new GrpcError(grpcCode.unknown, expired);
    if (before === undefined) return header;
    const startRevision = (header?.revision ?? 0) + 1;
    const gone = [before.key, key].map((name) => ({ range: keyRange(name, undefined), noPut: true, startRevision }));
    await nextEvent(hub, gone, signal);
  }
}

/**
 * Resolves with the first event of any of `watches`. Undefined means that events were compacted: read the keys again.
 */
export function nextEvent(
  hub: WatchHub,
  watches: readonly (Pick<WatchOptions, 'range' | 'startRevision'> & Partial<WatchOptions>)[],
  signal: AbortSignal,
): Promise<StoreEvent | undefined> {
  return new Promise((resolve, reject) => {
    const outlet = hub.open({
      deliver: (_watcher, [event]) => {
        done(() => resolve(event));
        return true;
      },
      compacted: () => done(() => resolve(undefined)),
      progress: () => {},
      drained: () => Promise.resolve(),
    });
    const onAbort = (): void => done(() => reject(signal.reason as Error));
    const done = (settle: () => void): void => {
      signal.removeEventListener('abort', onAbort);
      hub.close(outlet);
      settle();
    };
    signal.addEventListener('abort', onAbort, { once: true });
    for (const watch of watches) hub.watch(outlet, { prevKv: false, noPut: false, noDelete: false, ...watch });
    if (signal.aborted) onAbort();
  });
}
