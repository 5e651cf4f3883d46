import { encodeWrite } from './etcd-transaction.ts';
import type { EtcdTransport } from './etcd-transport.ts';

export const kineRefusal =
  'the store is kine, which supports only the transactions of kube-apiserver; Kuorum needs etcd or `kuorum etcd`';

export const isKineError = (error: unknown): boolean =>
  error instanceof Error && /unsupported operations in txn request|not implemented by kine/.test(error.message);

/**
 * True if the store is kine (an etcd shim for SQL databases). kine reports itself as etcd, so we probe with a read-only
 * transaction that kine rejects.
 * False if the store does not respond.
 */
export async function isKine(transport: Pick<EtcdTransport, 'unary'>, timeoutMs: number): Promise<boolean> {
  const probe = encodeWrite({ guards: [{ key: '/registry/health', modRevision: 0 }], operations: [] });
  return transport.unary('/etcdserverpb.KV/Txn', probe, timeoutMs).then(() => false, isKineError);
}
