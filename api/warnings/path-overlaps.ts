/** Finds overlapping file paths within a volume. */
import { withoutTrailingSlashes } from '../../base/http/trailing-slashes.ts';
import type { DownwardAPIVolumeFile, KeyToPath, Volume, VolumeProjection } from '../types/core-v1.ts';

/**
 * The maximum number of warnings from one check. A pod can have millions, such as for pairs of conflicting paths.
 * A response carries at most this many warnings anyway (apiserver/transport/http-reply.ts).
 */
export const checkWarningsMax = 256;

interface Place {
  readonly path: string;
  /** the projected source that defines the path, such as `Secret "a"`; '' if the volume has only one source */
  readonly source: string;
}

const quote = JSON.stringify;
const textOf = ({ path, source }: Place): string => (source === '' ? quote(path) : `${quote(path)} (${source})`);
const volumePathsOf = (items: readonly (KeyToPath | DownwardAPIVolumeFile)[] | undefined, source: string): Place[] =>
  (items ?? []).map(({ path }) => ({ path, source }));

interface Sorted extends Place {
  /** the sort key: the path with NUL in place of each slash, so that a folder's content directly follows the folder */
  readonly key: string;
  readonly index: number;
}

const isIn = (entry: Sorted, folder: Sorted): boolean =>
  entry.key === folder.key || entry.key.startsWith(`${folder.key}\0`);

function sortedPaths(volumePaths: readonly Place[]): Sorted[] {
  const sorted = volumePaths.map(({ path: given, source }, index) => {
    const path = withoutTrailingSlashes(given);
    return { path, source, index, key: path.replaceAll('/', '\0') };
  });
  return sorted
    .filter(({ path }) => path !== '')
    .sort((a, b) => (a.key === b.key ? a.index - b.index : a.key < b.key ? -1 : 1));
}

/** Returns at most `max` overlaps. It compares a path only with its ancestors, because there can be 100,000 paths. */
function overlaps(volumePaths: readonly Place[], max: number): string[] {
  const found: (readonly [later: Sorted, earlier: Sorted])[] = [];
  const ancestors: Sorted[] = [];
  for (const entry of sortedPaths(volumePaths)) {
    if (found.length >= max) break;
    while (ancestors.length > 0 && !isIn(entry, ancestors.at(-1)!)) ancestors.pop();
    for (const other of ancestors) found.push(entry.index > other.index ? [entry, other] : [other, entry]);
    ancestors.push(entry);
  }
  return found
    .slice(0, max)
    .sort(([a, b], [c, d]) => a.index - c.index || b.index - d.index)
    .map(([later, earlier]) => `${textOf(later)} with ${textOf(earlier)}`);
}

function pathsOfProjection(projection: VolumeProjection): Place[] {
  const { configMap, secret, downwardAPI, serviceAccountToken: token } = projection;
  const { clusterTrustBundle: bundle, podCertificate: certificate } = projection;
  if (configMap?.items) return volumePathsOf(configMap.items, `ConfigMap ${quote(configMap.name ?? '')}`);
  if (secret?.items) return volumePathsOf(secret.items, `Secret ${quote(secret.name ?? '')}`);
  if (downwardAPI?.items) return volumePathsOf(downwardAPI.items, 'DownwardAPI');
  if (token) return [{ path: token.path, source: 'ServiceAccountToken' }];
  if (bundle) {
    return [{ path: bundle.path, source: `ClusterTrustBundle ${quote(bundle.name ?? bundle.signerName ?? '')}` }];
  }
  const files: [string | undefined, string][] = [
    [certificate?.certificateChainPath, 'PodCertificate chain'],
    [certificate?.keyPath, 'PodCertificate key'],
    [certificate?.credentialBundlePath, 'PodCertificate credential bundle'],
  ];
  return files.flatMap(([path, source]) => (path ? [{ path, source }] : []));
}

export function pathOverlapWarnings(volumes: readonly Volume[] | undefined): string[] {
  let left = checkWarningsMax;
  return (volumes ?? []).flatMap((volume) => {
    const warningsFor = (what: string, volumePaths: readonly Place[]): string[] => {
      const found = overlaps(volumePaths, left);
      left -= found.length;
      return found.map((pair) => `volume ${quote(volume.name)} (${what}): overlapping paths: ${pair}`);
    };
    const sources = volume.projected?.sources ?? [];
    const empty = sources.filter((source) => Object.values(source).every((value) => value === undefined));
    return [
      ...warningsFor(`ConfigMap ${quote(volume.configMap?.name ?? '')}`, volumePathsOf(volume.configMap?.items, '')),
      ...warningsFor(`Secret ${quote(volume.secret?.secretName ?? '')}`, volumePathsOf(volume.secret?.items, '')),
      ...warningsFor('DownwardAPI', volumePathsOf(volume.downwardAPI?.items, '')),
      ...empty.map(() => `volume ${quote(volume.name)} (Projected) has no sources provided`),
      ...warningsFor('Projected', sources.flatMap(pathsOfProjection)),
    ];
  });
}
