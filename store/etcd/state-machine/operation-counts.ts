import type { TxnResult } from '../../mvcc/types.ts';

/** Counts store operations since the member started, for metrics. As in etcd, a delete counts once for each key. */
export class OperationCounts {
  put = 0;
  delete = 0;
  range = 0;
  txn = 0;

  /** Counts a transaction and the range requests in it. Its writes are counted when their records are stored. */
  ranTxn({ responses }: TxnResult): void {
    this.txn++;
    for (const { responseRange } of responses) if (responseRange !== undefined) this.range++;
  }
}
