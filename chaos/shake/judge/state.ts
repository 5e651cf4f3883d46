import { allKinds } from '../../../api/kinds/all-kinds.ts';
import type { KubeObject } from '../../../client/types.ts';
import type { Named } from '../run.ts';
import { builtInKindOf, fieldsOf, isCustom, type Fields } from './fields.ts';

/** The objects of a cluster by id. Objects whose generated names have the same prefix share an id. */
export type State = ReadonlyMap<string, readonly Fields[]>;

/** How the operator under test names its objects, as learned from clean runs (runs without faults). */
export interface Naming {
  /** names that exist from the start, or that appear in both the first and the second clean run */
  readonly stable: ReadonlySet<string>;
  /** the prefixes of the other names, the longest first */
  readonly prefixes: readonly string[];
}

export const noNaming: Naming = { stable: new Set(), prefixes: [] };

/**
 * Kinds that the cluster derives from other objects, or that a new cluster already has. They are compared only if the
 * operator writes them.
 */
const derived =
  /^(Endpoints|EndpointSlice|ReplicaSet|ControllerRevision|PersistentVolume|Node|CSINode|VolumeAttachment|ServiceCIDR|APIService|FlowSchema|PriorityLevelConfiguration|StorageVersion|ClusterTrustBundle|ClusterRole|ClusterRoleBinding|CustomResourceDefinition)$/;

/** True for the locks of leader election: Leases, and the ConfigMaps and Endpoints of older clients. */
export const isLock = ({ apiVersion, kind, metadata }: KubeObject): boolean =>
  builtInKindOf({ apiVersion, kind }) === 'Lease' ||
  kind?.endsWith('KopfPeering') === true ||
  metadata?.annotations?.['control-plane.alpha.kubernetes.io/leader'] !== undefined;

/** False for objects that change all the time, and for objects that every cluster has. */
export const isSignificant = (object: KubeObject): boolean =>
  object.kind !== undefined &&
  !['Event', 'IPAddress'].includes(builtInKindOf(object)) &&
  !isLock(object) &&
  !/^(system:|kubernetes$|kube-root-ca\.crt$|extension-apiserver-authentication$|kube-apiserver-legacy-)/.test(
    object.metadata?.name ?? '',
  );

const builtInKinds = new Set(allKinds.map(({ info }) => info.kind));

/** Returns the object's kind. A custom kind named like a built-in one gets its group: `Service.serving.knative.dev`. */
export function kindOf(object: KubeObject): string {
  const { apiVersion = '', kind = '' } = object;
  return isCustom(object) && builtInKinds.has(kind) ? `${kind}.${apiVersion.split('/')[0]}` : kind;
}

export function namedOf(object: KubeObject): Named {
  const { name = '', namespace = '', generateName, labels } = object.metadata ?? {};
  // generateName alone does not prove that the name is random: StatefulSet pods have one, but their names are fixed
  const prefix = generateName?.slice(0, 58);
  const isGenerated = prefix !== undefined && (name === '' || name.slice(0, -5) === prefix);
  // mask the hash of a Deployment's template, which also covers what is not compared, such as ignored fields
  const hash = labels?.['pod-template-hash'];
  const hashAt = hash === undefined ? -1 : (generateName ?? name).lastIndexOf(`-${hash}`);
  const masked = hashAt > 0 ? `${(generateName ?? name).slice(0, hashAt)}-*` : isGenerated ? `${prefix}*` : name;
  // mask timestamps in names: two parallel runs may get the same timestamp, and the name would then count as stable
  return { kind: kindOf(object), namespace, name: masked.replace(/(\b\d{8,}\b|\b\d{4}-\d\d-\d\d).*/, '*') };
}

export function nameIn({ stable, prefixes }: Naming, name: string): string {
  const prefix = stable.has(name) ? undefined : prefixes.find((one) => name.startsWith(one));
  return prefix === undefined ? name : `${prefix}*`;
}

/** `ConfigMap shop`, or `ConfigMap team/shop` outside the default namespace. */
export const idOf = ({ kind, namespace, name }: Named, naming = noNaming): string =>
  `${kind} ${namespace === '' || namespace === 'default' ? '' : `${namespace}/`}${nameIn(naming, name)}`;

/** Returns the common prefix of two names, in whole words: `backup-` for `backup-x7k2` and `backup-xq91`. */
export function commonStart(a: string, b: string): string {
  let length = 0;
  while (length < a.length && a[length] === b[length]) length++;
  return a.slice(0, length).replace(/[^.-]*$/, '');
}

/** Learns which names are stable and which are generated, from the objects that each clean run has created. */
export function namingOf(runs: readonly (readonly Named[])[], existing: readonly string[]): Naming {
  const [first = [], second = []] = runs;
  const inBoth = first.map(({ name }) => name).filter((name) => second.some((other) => other.name === name));
  const stable = new Set([...inBoth, ...existing]);
  const others = second.filter(({ name }) => !stable.has(name));
  const prefixes = first.flatMap(({ kind, name }) => {
    const starts = others.filter((other) => other.kind === kind).map((other) => commonStart(name, other.name));
    return stable.has(name) ? [] : starts.sort((a, b) => b.length - a.length).slice(0, 1);
  });
  return { stable, prefixes: [...new Set(prefixes)].sort((a, b) => b.length - a.length) };
}

function aliasesOf(objects: readonly KubeObject[], naming: Naming): Map<string, string> {
  const aliases = new Map<string, string>();
  for (const object of objects) {
    const named = namedOf(object);
    const { metadata, spec, status } = object as KubeObject &
      Record<'spec' | 'status', Record<string, unknown> | undefined>;
    aliases.set(metadata?.uid ?? '', `<uid of ${idOf(named, naming)}>`);
    if (!naming.stable.has(metadata?.name ?? '')) aliases.set(metadata?.name ?? '', nameIn(naming, named.name));
    const address = { Pod: status?.['podIP'], Service: spec?.['clusterIP'] }[named.kind];
    if (typeof address === 'string') aliases.set(address, `<address of ${idOf(named, naming)}>`);
  }
  return aliases;
}

/** Returns the objects in the form in which runs are compared. `written` are the kinds that the operator writes. */
export function stateOf(objects: readonly KubeObject[], naming: Naming, written: ReadonlySet<string>): State {
  const aliases = aliasesOf(objects, naming);
  const compared = objects.filter((object) => written.has(object.kind ?? '') || !derived.test(builtInKindOf(object)));
  const groups = Map.groupBy(compared, (object) => idOf(namedOf(object), naming));
  return new Map([...groups].map(([id, group]) => [id, group.map((object) => fieldsOf(object, aliases))]));
}
