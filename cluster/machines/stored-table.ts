/** The authoritative machine table. Updates of this key are atomic, so no name or number is ever assigned twice. */
import { isDeepStrictEqual } from 'node:util';
import type { RangeResponse, TxnResponse } from '../../wire/proto/etcd-types.ts';
import type { MachineTable } from '../state/config/machine-table.ts';
import type { Layout } from '../state/layout/layout.ts';
import type { Link } from '../link/link.ts';
import { isTable } from '../link/shapes.ts';
import { StoreAdmin } from '../members/store-admin.ts';

const key = Buffer.from('/kuorum/machines');
/** etcd's enum values for the comparison "mod revision equals" */
const unchanged = { key, target: 2, result: 0 };

/** Applies `change` to the newest table, and sends the result to all machines. Needs a quorum. `change` may rerun. */
export async function changeTable(
  layout: Layout,
  link: Link,
  change: (table: MachineTable) => MachineTable = (table) => table,
): Promise<MachineTable> {
  const admin = new StoreAdmin(layout);
  for (;;) {
    const [record] = (await admin.call<RangeResponse>('KV/Range', { key })).kvs;
    const stored: unknown = record && JSON.parse(Buffer.from(record.value).toString());
    if (isTable(stored)) link.adopt(stored);
    const { own: _, ...before } = link.table;
    const changed = change(before);
    if (isDeepStrictEqual(changed, before)) return before;
    const table = { ...changed, version: before.version + 1 };
    const { succeeded } = await admin.call<TxnResponse>('KV/Txn', {
      compare: [{ ...unchanged, modRevision: record?.modRevision ?? 0 }],
      success: [{ requestPut: { key, value: Buffer.from(JSON.stringify(table)) } }],
    });
    if (!succeeded) continue;
    link.adopt(table);
    return table;
  }
}
