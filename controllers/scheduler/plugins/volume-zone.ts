import type { PersistentVolume } from '../../../api/types/core-v1.ts';
import type { FilterPlugin, NodeInfo } from '../framework.ts';

const zone = 'topology.kubernetes.io/zone';
const region = 'topology.kubernetes.io/region';
/** maps the label names from before Kubernetes 1.17, which old volumes still have, to the current names */
const renamed: Readonly<Record<string, string>> = {
  'failure-domain.beta.kubernetes.io/zone': zone,
  'failure-domain.beta.kubernetes.io/region': region,
};
const keys = [zone, region, ...Object.keys(renamed)];

/** A node label and its allowed values. */
type AllowedLabel = readonly [key: string, values: readonly string[]];

const allowedLabelsOf = ({ metadata }: PersistentVolume): AllowedLabel[] =>
  keys.flatMap((key) => {
    const value = metadata?.labels?.[key];
    const values = value?.split('__').map((each) => each.trim());
    // like Kubernetes, ignore a label if one of its `__`-separated values is empty
    return values === undefined || values.includes('') ? [] : [[key, values] as const];
  });

interface State {
  readonly allowed: readonly AllowedLabel[];
  readonly missing: string | undefined;
}

/** Accepts nodes that match the zone and region labels of the pod's persistent volumes. */
export const volumeZone: FilterPlugin<State> = {
  name: 'VolumeZone',
  wakenBy: ['node-added', 'node-changed', 'storage-changed'],
  prepareFilter({ pod, traits: { namespace } }, { storage }) {
    const names = (pod.spec?.volumes ?? []).flatMap(({ persistentVolumeClaim: named }) => {
      const name = named && storage.claims.get(named.claimName, namespace)?.spec?.volumeName;
      return name ? [name] : [];
    });
    const missing = names.find((name) => storage.volumes.get(name) === undefined);
    const allowed = names.flatMap((name) => allowedLabelsOf(storage.volumes.get(name) ?? {}));
    return allowed.length === 0 && missing === undefined ? undefined : { allowed, missing };
  },
  refusesAll: ({ missing }) => (missing === undefined ? undefined : `persistentvolume "${missing}" not found`),
  filter({ allowed }, { labels }: NodeInfo) {
    if (!keys.some((key) => labels[key] !== undefined)) return undefined;
    const fits = ([key, values]: AllowedLabel): boolean =>
      values.includes(labels[key] ?? labels[renamed[key] ?? ''] ?? '');
    return allowed.every(fits) ? undefined : 'node(s) had no available volume zone';
  },
};
