import { messageOf } from '../../../base/user-error.ts';
import { callEtcd } from '../../../store/etcd/client/call-etcd.ts';
import { GrpcClient } from '../../../wire/grpc/frames/grpc-client.ts';
import { pemTls } from '../../../wire/grpc/tls.ts';
import type { RangeResponse } from '../../../wire/proto/etcd-types.ts';
import type { ClusterConfig } from '../../state/config/config-schema.ts';
import { externalTls } from '../../state/config/external-store.ts';
import { firstKey } from '../../state/layout/cluster-uid.ts';

export const authRefusal = /etcdserver: (user name is empty|permission denied)/;

/** Asks all of `store.endpoints`, and returns the first answer. Rejects with an AggregateError if none answers. */
export async function askEtcd<T>(config: ClusterConfig, ask: (client: GrpcClient) => Promise<T>): Promise<T> {
  const tls = externalTls(config);
  const clients: GrpcClient[] = [];
  const askAt = async (url: string): Promise<T> => {
    try {
      const client = new GrpcClient(url, pemTls(tls));
      clients.push(client);
      return await ask(client);
    } catch (error) {
      throw new Error(`${url}: ${messageOf(error)}`, { cause: error });
    }
  };
  try {
    return await Promise.any(config.store.endpoints.map(askAt));
  } finally {
    for (const client of clients) client.close();
  }
}

export const readFirstKey = (client: GrpcClient, timeoutMs: number): Promise<RangeResponse> =>
  callEtcd(client, 'KV/Range', { key: firstKey }, timeoutMs);

/** Returns the external etcd's own errors, such as alarms, or why it cannot be read. */
export async function etcdProblems(config: ClusterConfig, timeoutMs: number): Promise<string[]> {
  try {
    return await askEtcd(config, async (client) => {
      const status = callEtcd<{ errors: string[] }>(client, 'Maintenance/Status', {}, timeoutMs);
      // with authentication, etcd shows its status only to root
      const errors = status.then(
        (answer) => answer.errors,
        () => [],
      );
      await readFirstKey(client, timeoutMs);
      return errors;
    });
  } catch (error) {
    const reasons = (error instanceof AggregateError ? error.errors : [error]).map(messageOf).join('; ');
    const what = authRefusal.test(reasons)
      ? 'the etcd of store.endpoints refuses access'
      : 'no etcd of store.endpoints answers';
    return [`${what}: ${reasons}`];
  }
}
