import { credentials } from '@grpc/grpc-js';
import { readFileSync } from 'node:fs';
import { join } from 'node:path';
import { readPair } from '../../cluster/cluster.ts';
import type { Layout, ReplicaPlace } from '../../cluster/files.ts';
import { EtcdCalls } from '../../store/etcd/client/etcd-calls.ts';

/** One connection to the etcd API of one replica, with the API server's certificate. */
export class StoreClient extends EtcdCalls {
  readonly member: string;

  constructor(layout: Layout, replica: ReplicaPlace) {
    const pair = readPair(layout.pkiDir, 'apiserver-etcd-client');
    const ca = readFileSync(join(layout.pkiDir, 'etcd-ca.crt'));
    const secure = credentials.createSsl(ca, Buffer.from(pair.key), Buffer.from(pair.cert));
    super(`https://127.0.0.1:${replica.clientPort}`, secure, {
      'grpc.initial_reconnect_backoff_ms': 100,
      'grpc.min_reconnect_backoff_ms': 100,
      'grpc.max_reconnect_backoff_ms': 300,
      'grpc.max_receive_message_length': 64 * 1024 * 1024,
    });
    this.member = replica.name;
  }
}
