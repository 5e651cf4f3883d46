import { credentials, status as grpcStatus } from '@grpc/grpc-js';
import { readFileSync } from 'node:fs';
import { join } from 'node:path';
import { readPair } from '../../cluster/cluster.ts';
import type { Layout, ReplicaPlace } from '../../cluster/files.ts';
import { EtcdCalls, type Fields } from '../../store/etcd/client/etcd-calls.ts';

export interface StoreStream<Req extends object, Res> {
  send(request: Req): void;
  onMessage(listener: (response: Res) => void): void;
  /** called once with the error's text, or '' if the server ended the stream normally */
  onEnd(listener: (reason: string) => void): void;
  cancel(): void;
}

/** One connection to the etcd API of one replica. It reports errors and never retries. */
export class StoreClient {
  readonly member: string;
  readonly #calls: EtcdCalls;

  constructor(layout: Layout, replica: ReplicaPlace) {
    this.member = replica.name;
    const pair = readPair(layout.pkiDir, 'apiserver-etcd-client');
    const ca = readFileSync(join(layout.pkiDir, 'etcd-ca.crt'));
    const secure = credentials.createSsl(ca, Buffer.from(pair.key), Buffer.from(pair.cert));
    this.#calls = new EtcdCalls(`https://127.0.0.1:${replica.clientPort}`, secure, {
      'grpc.initial_reconnect_backoff_ms': 100,
      'grpc.min_reconnect_backoff_ms': 100,
      'grpc.max_reconnect_backoff_ms': 300,
      'grpc.max_receive_message_length': 64 * 1024 * 1024,
    });
  }

  /** Calls a method, as in `call('KV/Put', {...})`. Rejects with grpc's ServiceError. */
  call<Res extends object>(method: string, request: object, timeoutMs: number, metadata?: Fields): Promise<Res> {
    return this.#calls.start<Res>(method, request, timeoutMs, metadata).answer;
  }

  stream<Req extends object, Res>(method: string): StoreStream<Req, Res> {
    const call = this.#calls.stream<Res>(method);
    return {
      send: (request) => void call.write(request),
      onMessage: (listener) => void call.on('data', listener),
      onEnd: (listener) =>
        void call.on('status', ({ code, details }) => listener(code === grpcStatus.OK ? '' : details)),
      cancel: () => call.cancel(),
    };
  }

  close(): void {
    this.#calls.close();
  }
}
