import { isControlledBy } from '../../api/meta/kube-object.ts';
import { lookupTable } from '../../base/lookup-table.ts';
import { selectorText } from '../../api/columns/cell-text.ts';
import { escapeValue } from '../../api/meta/fields.ts';
import type { Pod } from '../../api/types/core-v1.ts';
import type { LabelSelector } from '../../api/types/meta-v1.ts';
import { ifFound } from '../api-errors.ts';
import { discoverResources } from '../discovery.ts';
import {
  apiVersionOf,
  cronJobs,
  daemonSets,
  deployments,
  jobs,
  nodes,
  pods,
  replicaSets,
  replicationControllers,
  resourcePath,
  services,
  statefulSets,
} from '../resources.ts';
import { controllerOf, type KubeClient, type KubeObject, type ResourceRef } from '../types.ts';

/** Selects the pods whose logs are read. It also applies to pods that are created later. */
export interface PodScope {
  /** default: all namespaces */
  readonly namespace?: string;
  readonly labelSelector?: string;
  readonly fieldSelector?: string;
  readonly includes?: (pod: Pod) => boolean;
}

/** Thrown if the resource type is unknown, or the object has no selector for pods. */
export class PodScopeError extends Error {
  override name = 'PodScopeError';
}

const builtIn: readonly ResourceRef[] = [
  pods,
  deployments,
  statefulSets,
  daemonSets,
  replicaSets,
  replicationControllers,
  jobs,
  cronJobs,
  services,
  nodes,
];
const shortNames = lookupTable<string>({
  po: 'pods',
  deploy: 'deployments',
  sts: 'statefulsets',
  ds: 'daemonsets',
  rs: 'replicasets',
  rc: 'replicationcontrollers',
  cj: 'cronjobs',
  svc: 'services',
  no: 'nodes',
});

const isNamed = ({ resource, kind, group }: ResourceRef, name: string): boolean =>
  [resource, kind.toLowerCase()].some((each) => each === name || `${each}.${group}` === name);

/** Accepts the names that kubectl accepts: `deployment`, `deploy`, `deployments.apps`. */
async function resourceNamed(client: KubeClient, text: string): Promise<ResourceRef> {
  const name = shortNames[text.toLowerCase()] ?? text.toLowerCase();
  const known = builtIn.find((ref) => isNamed(ref, name));
  if (known) return known;
  const { resources } = await discoverResources(client);
  const found = resources.find((ref) => isNamed(ref, name)) ?? resources.find(({ aliases }) => aliases.includes(name));
  if (found === undefined) throw new PodScopeError(`the cluster has no resource type "${text}"`);
  return found;
}

interface Selecting extends KubeObject {
  readonly spec?: { readonly selector?: LabelSelector & Record<string, unknown> };
}

/**
 * Returns the label selector for an object's pods.
 * Services and ReplicationControllers have a map instead of a LabelSelector.
 */
function selectorOf({ spec }: Selecting): string | undefined {
  const selector = spec?.selector;
  if (selector === undefined || selector === null || Object.keys(selector).length === 0) return undefined;
  const isStructured = selector.matchLabels !== undefined || selector.matchExpressions !== undefined;
  if (isStructured) return selectorText(selector, '') || undefined;
  const labels = Object.entries(selector).filter(([, value]) => typeof value === 'string');
  return labels.length === 0 ? undefined : labels.map(([key, value]) => `${key}=${String(value)}`).join(',');
}

/** Reads the selector from the scale subresource, which also works for scalable custom resources. */
async function scaleSelector(client: KubeClient, ref: ResourceRef, name: string, namespace: string): Promise<string> {
  const path = resourcePath(ref, namespace, name, 'scale');
  const scale = await ifFound(client.request<{ status?: { selector?: string } }>('GET', path));
  if (scale?.status?.selector) return scale.status.selector;
  throw new PodScopeError(`${ref.resource}/${name} has no selector for pods`);
}

/**
 * Returns the scope that selects the pods of `deployment/web`, `pod/web-1`, `svc/web`, … Throws a PodScopeError, or an
 * ApiError if there is no such object.
 */
export async function scopeOfObject(
  client: KubeClient,
  kind: string,
  name: string,
  namespace: string,
): Promise<PodScope> {
  const ref = await resourceNamed(client, kind);
  if (ref === pods) return { namespace, fieldSelector: `metadata.name=${escapeValue(name)}` };
  if (ref === nodes) return { fieldSelector: `spec.nodeName=${escapeValue(name)}` };
  const object = await client.resource<Selecting>(ref).get(name, namespace);
  if (ref === cronJobs) {
    // a Job of `kubectl create job --from` can have any name. The names of later Jobs follow the pattern
    const { items } = await client
      .resource(jobs, { metadataOnly: true })
      .list({ namespace })
      .catch(() => ({ items: [] }));
    const known = new Map(items.map((job) => [job.metadata?.name, isControlledBy(job, object)]));
    const isOwn = (job: string): boolean =>
      known.get(job) ?? (job.startsWith(`${name}-`) && /^\d+$/.test(job.slice(name.length + 1)));
    const includes = (pod: Pod): boolean => {
      const owner = controllerOf(pod);
      return owner?.apiVersion === apiVersionOf(jobs) && owner.kind === jobs.kind && isOwn(owner.name);
    };
    return { namespace, includes };
  }
  const labelSelector = selectorOf(object) ?? (await scaleSelector(client, ref, name, namespace));
  return { namespace, labelSelector };
}
