/** The workloads that `npm run bench -- api` adds to those of `kuorum bench`. */
import { createKubeClient } from '../../../client/kube-client.ts';
import { configMaps } from '../../../client/resources.ts';
import type { Session } from '../../load/measure.ts';
import type { ApiTarget } from '../../targets/api-target.ts';
import { type ApiWorkload, configMapsPath, reads, session } from '../../workloads/api-workloads.ts';

const watchers = 1000;
const watchConnections = 20;
const deployments = 200;
const applying = { method: 'PATCH', contentType: 'application/apply-patch+yaml' };
const applied = (path: string, name: string): string => `${path}/${name}?fieldManager=bench`;

/** A workload in which each call changes the image of a Deployment by server-side apply. */
const applies = (target: ApiTarget): Promise<Session> =>
  session(target, (caller, number) => {
    const name = `web-${number % deployments}`;
    const labels = { app: name };
    const containers = [{ name: 'web', image: `web:${number}`, ports: [{ containerPort: 80 }] }];
    const spec = { selector: { matchLabels: labels }, template: { metadata: { labels }, spec: { containers } } };
    const body = JSON.stringify({ apiVersion: 'apps/v1', kind: 'Deployment', metadata: { name }, spec });
    return caller.send(applied(`/apis/apps/v1/namespaces/${target.namespace}/deployments`, name), body, applying);
  });

/**
 * Spreads the watchers evenly over the objects.
 * Each call changes one object, and ends when all of that object's watchers have seen the change.
 */
const watches =
  (objects: number) =>
  async (target: ApiTarget): Promise<Session> => {
    const nameOf = (number: number): string => `watched-${objects}-${number % objects}`;
    const waiting = new Map<number, () => void>();
    const writing = await session(target, async (caller, number) => {
      const { promise, resolve } = countdown(watchers / objects);
      waiting.set(number, resolve);
      const name = nameOf(number);
      const body = JSON.stringify({
        apiVersion: 'v1',
        kind: 'ConfigMap',
        metadata: { name },
        data: { n: `${number}` },
      });
      await Promise.all([caller.send(applied(configMapsPath(target), name), body, applying), promise]);
      waiting.delete(number);
    });
    const clients = Array.from({ length: watchConnections }, () => createKubeClient(target.config));
    const { metadata } = await clients[0]!.resource(configMaps).list({ namespace: target.namespace, limit: 1 });
    const closing = new AbortController();
    const watch = async (number: number): Promise<void> => {
      const events = clients[number % watchConnections]!.resource(configMaps).watch({
        namespace: target.namespace,
        fieldSelector: `metadata.name=${nameOf(number)}`,
        resourceVersion: metadata.resourceVersion,
        signal: closing.signal,
      });
      for await (const event of events) if (event.type !== 'ERROR') waiting.get(Number(event.object.data?.['n']))?.();
    };
    // if a watch fails, the calls that wait for its events never finish
    const watching = Promise.allSettled(Array.from({ length: watchers }, (_, number) => watch(number)));
    return {
      call: writing.call,
      async close() {
        closing.abort();
        await Promise.all([watching, writing.close(), ...clients.map((client) => client.close())]);
      },
    };
  };

/** Returns a promise that resolves once the returned callback has been called `count` times. */
function countdown(count: number): { promise: Promise<void>; resolve: () => void } {
  let left = count;
  const { promise, resolve: done } = Promise.withResolvers<void>();
  return { promise, resolve: () => void (--left === 0 && done()) };
}

export const furtherWorkloads: readonly ApiWorkload[] = [
  { name: 'applies of a Deployment', inFlight: 64, rate: 100, open: applies },
  { name: 'changes for one of 1,000 watchers', inFlight: 64, rate: 200, open: watches(watchers) },
  { name: 'changes for all of 1,000 watchers', inFlight: 1, rate: 5, open: watches(1) },
  { name: 'lists of 12,000 objects', inFlight: 4, open: reads('aa', 12_000, '?limit=12000') },
];
