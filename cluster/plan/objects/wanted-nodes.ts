import { isDeepStrictEqual } from 'node:util';
import { tryEach } from '../../../base/try-each.ts';
import type { Node } from '../../../api/types/core-v1.ts';
import { sharedVolumesLabel, volumesFolderAnnotation } from '../../../api/volumes/local-volumes.ts';
import { ifFound } from '../../../client/api-errors.ts';
import { retryOnConflict } from '../../../client/conflicts.ts';
import { deleteByUid } from '../../../client/delete-by-uid.ts';
import { nodes, pods } from '../../../client/resources.ts';
import type { KubeClient } from '../../../client/types.ts';
import type { ClusterConfig } from '../../state/config/config-schema.ts';
import { ownMachine } from '../../state/config/machine-table.ts';
import { marksOf, taintId, type NodeMarks } from '../../state/config/node-groups.ts';
import { cordonPatch, isDraining } from './drain-nodes.ts';

/** This annotation lists a node's labels and taints from `nodes.groups`, so that they can be removed again. */
const marksAnnotation = 'kuorum.dev/group-marks';

export type NodeStep =
  | { readonly do: 'remove'; readonly name: string }
  | { readonly do: 'patch'; readonly name: string; readonly patch: object };

/**
 * True for nodes that `kuorum up` runs. False for a node whose kubelet the user has started, even if it is named
 * node-N. An empty volumes-folder annotation also counts: simulated nodes that share one process have it.
 */
export const isManagedByUp = ({ metadata }: Node): boolean =>
  /^node-[1-9]\d*$/.test(metadata?.name ?? '') &&
  (metadata?.labels?.[sharedVolumesLabel] !== undefined ||
    /^$|\/node-\d+\/volumes$/.test(metadata?.annotations?.[volumesFolderAnnotation] ?? '-'));

/** Returns a merge patch that gives the node these labels and taints. Labels and taints that others have set stay. */
function patchOf({ metadata, spec }: Node, wanted: NodeMarks): object | undefined {
  const noted = metadata?.annotations?.[marksAnnotation];
  const former = noted?.split(',') ?? [];
  const ids = [...Object.keys(wanted.labels), ...wanted.taints.map(taintId)];
  const gone = former.filter((id) => !id.includes(':') && !ids.includes(id));
  const has = spec?.taints ?? [];
  const isThere =
    Object.entries(wanted.labels).every(([key, value]) => metadata?.labels?.[key] === value) &&
    wanted.taints.every((taint) => has.some((own) => taintId(own) === taintId(taint) && own.value === taint.value));
  if (isThere && isDeepStrictEqual(former, ids)) return undefined;
  return {
    metadata: {
      // the patch replaces all taints, so it must not overwrite a newer list
      resourceVersion: metadata?.resourceVersion,
      labels: { ...Object.fromEntries(gone.map((key) => [key, null])), ...wanted.labels },
      annotations: { [marksAnnotation]: ids.join(',') || null },
    },
    spec: { taints: [...has.filter((taint) => ![...former, ...ids].includes(taintId(taint))), ...wanted.taints] },
  };
}

/** Returns the removals and patches that make the Node objects match `nodes` in cluster.yaml. */
export const planNodes = ({ count, groups }: ClusterConfig['nodes'], all: readonly Node[]): NodeStep[] =>
  all.filter(isManagedByUp).flatMap((node): NodeStep[] => {
    const name = node.metadata?.name ?? '';
    if (Number(name.slice('node-'.length)) > count) return [{ do: 'remove', name }];
    const patch = patchOf(node, marksOf(groups, name));
    const patches = [...(patch ? [patch] : []), ...(isDraining(node) ? [cordonPatch(false)] : [])]; // uncordon after an interrupted drain
    return patches.map((each) => ({ do: 'patch', name, patch: each }));
  });

/** Deletes stopped nodes, and force-deletes their pods, so that controllers replace the pods at once. */
export async function removeNodes(client: KubeClient, names: readonly string[]): Promise<void> {
  const deletePods = async (name: string): Promise<void> => {
    const { items } = await client.resource(pods).list({ fieldSelector: `spec.nodeName=${name}` });
    await tryEach(items, (pod) => deleteByUid(client.resource(pods), pod, { gracePeriodSeconds: 0 }));
  };
  // delete all Nodes first, so that no replacement is scheduled to one of them
  await tryEach(names, (name) => ifFound(client.resource(nodes).delete(name))).finally(() =>
    tryEach(names, deletePods),
  );
}

/**
 * Deletes the Node objects of nodes that are no longer configured, and gives the others their labels and taints.
 * Returns the names of the deleted ones.
 */
export async function ensureWantedNodes(client: KubeClient, config: ClusterConfig): Promise<string[]> {
  const resource = client.resource(nodes);
  const { items } = await resource.list();
  const own = config.machines && ownMachine(config.machines);
  // with several machines, only patch this machine's nodes; the `link` component deletes those of removed machines
  const isOwn = ({ metadata }: Node): boolean => own?.nodes.some((n) => metadata?.name === `node-${n}`) === true;
  const plan = (all: Node[]): NodeStep[] =>
    own ? planNodes({ ...config.nodes, count: Infinity }, all.filter(isOwn)) : planNodes(config.nodes, all);
  const surplus = plan(items).flatMap((step) => (step.do === 'remove' ? step.name : []));
  const update = async (node: Node): Promise<void> => {
    for (const step of plan([node])) if (step.do === 'patch') await resource.patch(step.name, 'merge', step.patch);
  };
  const updateAll = (): Promise<void> => tryEach(items, (node) => ifFound(retryOnConflict(resource, node, update)));
  await removeNodes(client, surplus).finally(updateAll);
  return surplus;
}
