import type { GuardedWrite, Operation, RangeGuard } from './etcd-client.ts';
import { keyBytes, txnRequest } from './etcd-messages.ts';

const isEqual = 0;
const isLess = 2;
const targetMod = 2;
/** etcd's default of --max-txn-ops */
const operationsMax = 128;
/**
 * The number of operations in a nested transaction. etcd adds up the widths of all nesting levels, and allows 128. So
 * we use 64 at the top and two levels of 32. That allows 64 × 32 × 32 = 65,536 operations, more than fit into a
 * request.
 */
const nestedWidth = 32;
const topWidth = 64;

function wireOperation(operation: Operation): object {
  if ('delete' in operation) return { requestDeleteRange: { key: keyBytes(operation.delete.key) } };
  const { key, value, lease } = operation.put;
  return { requestPut: { key: keyBytes(key), value, lease: BigInt(lease ?? 0) } };
}

/** Groups many operations into nested transactions. They still happen together, at one revision. */
function nested(operations: object[], widthMax: number): object[] {
  if (operations.length <= widthMax) return operations;
  const groups: object[] = [];
  for (let from = 0; from < operations.length; from += nestedWidth) {
    groups.push({ requestTxn: { success: operations.slice(from, from + nestedWidth) } });
  }
  return nested(groups, topWidth);
}

const wireRangeGuard = ({ key, rangeEnd, revision }: RangeGuard): object => ({
  result: isLess,
  target: targetMod,
  key: keyBytes(key),
  rangeEnd: keyBytes(rangeEnd),
  modRevision: revision + 1,
});

/** Returns the TxnRequest for a write. */
export function encodeWrite({ guards, rangeGuard, operations, keysOnly }: GuardedWrite): Uint8Array {
  const compare: object[] = guards.map(({ key, modRevision }) => ({
    result: isEqual,
    target: targetMod,
    key: keyBytes(key),
    modRevision,
  }));
  if (rangeGuard !== undefined) compare.push(wireRangeGuard(rangeGuard));
  return txnRequest.encode({
    compare,
    success: nested(operations.map(wireOperation), operationsMax),
    failure: guards.map(({ key }) => ({ requestRange: { key: keyBytes(key), keysOnly } })),
  });
}
