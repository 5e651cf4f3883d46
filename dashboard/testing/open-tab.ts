import { once } from 'node:events';
import type { Test } from 'tap';
import { WebSocket } from 'ws';
import { loadUsersCluster } from '../../client/users-kubeconfig.ts';
import { protocolName, type FromProxy, type InputOf, type TopicName, type ValueOf } from '../model/messages.ts';
import { startDashboard } from '../proxy/dashboard.ts';

export type Ask = <T extends TopicName>(topic: T, input: InputOf<T>) => Promise<ValueOf<T>>;

/**
 * Starts a dashboard without a page, and connects as a browser tab does.
 * Returns a function that subscribes to a topic and resolves with its first value.
 */
export async function openTab(t: Test, kubeconfig: string): Promise<Ask> {
  const pageFolder = t.testdir({ 'index.html': '' });
  const dashboard = await startDashboard({
    ...loadUsersCluster([kubeconfig]),
    cluster: 'test',
    port: 0,
    isReadOnly: false,
    pageFolder,
  });
  t.teardown(() => dashboard.close());
  const { origin, host, hash } = new URL(dashboard.newLink());
  const socket = new WebSocket(`ws://${host}/`, [protocolName, hash.slice(1)], { origin });
  await once(socket, 'message');
  let lastId = 0;
  return (open, input) =>
    new Promise((resolve, reject) => {
      const id = ++lastId;
      const receive = (data: Buffer): void => {
        const message = JSON.parse(String(data)) as FromProxy;
        if (!('id' in message) || message.id !== id) return;
        socket.off('message', receive).send(JSON.stringify({ id, end: true }));
        if ('error' in message) reject(new Error(message.error.message));
        else if ('value' in message) resolve(message.value as never);
      };
      socket.on('message', receive).send(JSON.stringify({ id, open, input }));
    });
}
