import { featuresOf, newestMinor, type Feature, type FeatureChoice, type Features } from '../../api/schema/features.ts';
import { apiVersionOf } from '../../api/schema/schema.ts';
import { endOf, unstableVersion } from '../../api/schema/unstable-versions.ts';
import { servedInfo } from './registry.ts';

type Stability = 'ga' | 'beta' | 'alpha';

const stabilityOf = (version: string): Stability =>
  version.includes('alpha') ? 'alpha' : version.includes('beta') ? 'beta' : 'ga';

/**
 * Returns the --runtime-config keys that apply to a resource, the most specific first: `batch/v1/jobs`, `batch/v1`,
 * `api/ga`, `api/all`.
 */
const keysFor = (group: string, version: string, resource: string): string[] => {
  const groupVersion = apiVersionOf({ group, version });
  const named = [`${groupVersion}/${resource}`, groupVersion];
  const isBuiltIn = servedInfo(group, version, resource) !== undefined;
  return isBuiltIn ? [...named, `api/${stabilityOf(version)}`, 'api/all'] : named;
};

/** Resources that are not served when emulating 1.36, even if their feature gates are on. */
const newIn37: ReadonlySet<string> = new Set([
  'certificates.k8s.io/v1/clustertrustbundles',
  'certificates.k8s.io/v1/podcertificaterequests',
  'resource.k8s.io/v1/devicetaintrules',
  'scheduling.k8s.io/v1beta1/podgroups',
  'scheduling.k8s.io/v1beta1/workloads',
  'storagemigration.k8s.io/v1/storageversionmigrations',
]);

/** The feature gate that must be on for each resource to be served, in any API version. */
const featureOf: ReadonlyMap<string, Feature> = new Map([
  ['certificates.k8s.io/clustertrustbundles', 'ClusterTrustBundle'],
  ['certificates.k8s.io/podcertificaterequests', 'PodCertificateRequest'],
  ['scheduling.k8s.io/podgroups', 'GenericWorkload'],
  ['scheduling.k8s.io/workloads', 'GenericWorkload'],
  ['storagemigration.k8s.io/storageversionmigrations', 'StorageVersionMigrator'],
]);

export interface ServedApi extends FeatureChoice {
  /**
   * --runtime-config: whether to serve `api/beta`, `apps/v1`, `batch/v1/jobs` and so on. APIs that it does not list
   * keep their defaults
   */
  readonly runtimeConfig?: ReadonlyMap<string, boolean>;
}

function hasFeature(features: Features, group: string, resource: string): boolean {
  const feature = featureOf.get(`${group}/${resource}`);
  return feature === undefined || features.has(feature);
}

/** Decides which resources are served. Alpha and beta versions are off unless `runtimeConfig` enables them. */
export function enablement(served: ServedApi): (group: string, version: string, resource: string) => boolean {
  const { runtimeConfig: settings = new Map(), emulatedMinor: minor = newestMinor } = served;
  const features = featuresOf(served);
  const known = new Map<string, boolean>();
  return (group, version, resource) => {
    const own = `${apiVersionOf({ group, version })}/${resource}`;
    let enabled = known.get(own);
    if (enabled === undefined) {
      const decisive = keysFor(group, version, resource).find((key) => settings.has(key));
      const unstable = unstableVersion(group, version, resource);
      enabled =
        (minor === newestMinor || !newIn37.has(own)) &&
        (unstable === undefined || minor < endOf(unstable)) &&
        hasFeature(features, group, resource) &&
        (decisive === undefined ? unstable === undefined : settings.get(decisive) === true);
      // limit the cache, because clients can send arbitrary names
      if (known.size < rememberedMax) known.set(own, enabled);
    }
    return enabled;
  };
}

const rememberedMax = 1_000;

/**
 * Returns a function that calls `all` and filters out the disabled resources. Its result is cached for as long as
 * `all` returns the same array.
 */
export function onlyEnabled<T extends { readonly group: string; readonly version: string; readonly resource: string }>(
  all: () => readonly T[],
  enables: (group: string, version: string, resource: string) => boolean,
): () => readonly T[] {
  let known: readonly T[] | undefined;
  let enabled: readonly T[] = [];
  return () => {
    const now = all();
    if (now !== known) {
      known = now;
      enabled = now.filter(({ group, version, resource }) => enables(group, version, resource));
    }
    return enabled;
  };
}

/** Returns a function that concatenates two lists. Its result is cached for as long as both lists are unchanged. */
export function memoizedConcat<T>(first: () => readonly T[], second: () => readonly T[]): () => readonly T[] {
  let known: readonly [readonly T[], readonly T[]] | undefined;
  let both: readonly T[] = [];
  return () => {
    const now = [first(), second()] as const;
    if (now[0] !== known?.[0] || now[1] !== known[1]) {
      known = now;
      both = now[1].length === 0 ? now[0] : [...now[0], ...now[1]];
    }
    return both;
  };
}
