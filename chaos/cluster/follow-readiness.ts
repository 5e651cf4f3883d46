import { isReady } from '../../api/meta/conditions.ts';
import { InformerFactory } from '../../client/informer.ts';
import { daemonSets, deployments, jobs, nodes, statefulSets } from '../../client/resources.ts';
import type { KubeClient, KubeObject, ResourceRef } from '../../client/types.ts';

const ready = (count = 0, wanted = 1): string => `${count} of ${wanted} ready`;

/**
 * Calls `tell` once for each new workload, and whenever the readiness of a workload or a node changes.
 * The caller must stop the returned informers.
 */
export function followReadiness(client: KubeClient, tell: (text: string) => void): InformerFactory {
  const factory = new InformerFactory(client);
  const follow = <T extends KubeObject>(ref: ResourceRef<T>, stateOf: (object: T) => string): void => {
    const say = ({ metadata: { name, namespace = 'default' } = {} }: T, state: string): void =>
      tell(`${ref.kind.toLowerCase()}/${name}${namespace === 'default' ? '' : ` in ${namespace}`}: ${state}`);
    factory.informer<T>(ref).addHandlers({
      added: (object) => ref.namespaced && say(object, stateOf(object)),
      updated: (before, object) => stateOf(before) !== stateOf(object) && say(object, stateOf(object)),
      deleted: (object) => say(object, 'deleted'),
    });
  };
  follow(deployments, ({ spec, status }) => ready(status?.readyReplicas, spec?.replicas));
  follow(statefulSets, ({ spec, status }) => ready(status?.readyReplicas, spec?.replicas));
  follow(daemonSets, ({ status }) => ready(status?.numberReady, status?.desiredNumberScheduled ?? 0));
  follow(jobs, ({ status }) => `${status?.succeeded ?? 0} succeeded, ${status?.failed ?? 0} failed`);
  follow(nodes, (node) => (isReady(node) ? 'ready' : 'not ready'));
  factory.start();
  return factory;
}
