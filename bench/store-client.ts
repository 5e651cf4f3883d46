import type {
  CompactionResponse,
  PutRequest,
  PutResponse,
  StatusResponse,
  TxnRequest,
  TxnResponse,
} from '../wire/proto/etcd-types.ts';
import type { Loose } from '../wire/proto/load.ts';
import { EtcdCalls } from '../store/etcd/testing/etcd-calls.ts';

const statusTimeoutMs = 1000;
const compactTimeoutMs = 5000;

/** A plain client of one member, without retries. */
export class StoreClient {
  readonly #calls: EtcdCalls;

  constructor(url: string) {
    this.#calls = new EtcdCalls(url, undefined, {
      'grpc.initial_reconnect_backoff_ms': 50,
      'grpc.max_reconnect_backoff_ms': 100,
    });
  }

  put(request: Loose<PutRequest>, timeoutMs: number): Promise<PutResponse> {
    return this.#calls.start<PutResponse>('KV/Put', request, timeoutMs).answer;
  }

  txn(request: Loose<TxnRequest>, timeoutMs: number): Promise<TxnResponse> {
    return this.#calls.start<TxnResponse>('KV/Txn', request, timeoutMs).answer;
  }

  status(): Promise<StatusResponse> {
    return this.#calls.start<StatusResponse>('Maintenance/Status', {}, statusTimeoutMs).answer;
  }

  compact(revision: number): Promise<CompactionResponse> {
    return this.#calls.start<CompactionResponse>('KV/Compact', { revision }, compactTimeoutMs).answer;
  }

  close(): void {
    this.#calls.close();
  }
}
