/** Finds paths in a volume that overlap. */
import { withoutTrailingSlashes } from '../../base/http/trailing-slashes.ts';
import type { DownwardAPIVolumeFile, KeyToPath, Volume, VolumeProjection } from '../types/core-v1.ts';

/**
 * The limit of warnings about pairs, of which there can be millions.
 * A reply does not send more (apiserver/transport/http-reply.ts).
 */
export const pairWarningsMax = 256;

interface Place {
  readonly path: string;
  /** '' if there is only one source */
  readonly source: string;
}

const quote = JSON.stringify;
const textOf = ({ path, source }: Place): string => (source === '' ? quote(path) : `${quote(path)} (${source})`);
const placesOf = (items: readonly (KeyToPath | DownwardAPIVolumeFile)[] | undefined, source: string): Place[] =>
  (items ?? []).map(({ path }) => ({ path, source }));

interface Sorted extends Place {
  /** the path with slashes replaced by the lowest character, so that a folder's content is sorted right after it */
  readonly key: string;
  readonly index: number;
}

const isIn = (place: Sorted, folder: Sorted): boolean =>
  place.key === folder.key || place.key.startsWith(`${folder.key}\0`);

function sortedPlaces(places: readonly Place[]): Sorted[] {
  const sorted = places.map(({ path: given, source }, index) => {
    const path = withoutTrailingSlashes(given);
    return { path, source, index, key: path.replaceAll('/', '\0') };
  });
  return sorted
    .filter(({ path }) => path !== '')
    .sort((a, b) => (a.key === b.key ? a.index - b.index : a.key < b.key ? -1 : 1));
}

/** Returns at most `max` overlaps. It compares a place only with its parents, because there can be 100,000 places. */
function overlaps(places: readonly Place[], max: number): string[] {
  const found: (readonly [later: Sorted, earlier: Sorted])[] = [];
  const around: Sorted[] = [];
  for (const place of sortedPlaces(places)) {
    if (found.length >= max) break;
    while (around.length > 0 && !isIn(place, around.at(-1)!)) around.pop();
    for (const other of around) found.push(place.index > other.index ? [place, other] : [other, place]);
    around.push(place);
  }
  return found
    .slice(0, max)
    .sort(([a, b], [c, d]) => a.index - c.index || b.index - d.index)
    .map(([later, earlier]) => `${textOf(later)} with ${textOf(earlier)}`);
}

function placesOfProjection(projection: VolumeProjection): Place[] {
  const { configMap, secret, downwardAPI, serviceAccountToken: token } = projection;
  const { clusterTrustBundle: bundle, podCertificate: certificate } = projection;
  if (configMap?.items) return placesOf(configMap.items, `ConfigMap ${quote(configMap.name ?? '')}`);
  if (secret?.items) return placesOf(secret.items, `Secret ${quote(secret.name ?? '')}`);
  if (downwardAPI?.items) return placesOf(downwardAPI.items, 'DownwardAPI');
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
  let left = pairWarningsMax;
  return (volumes ?? []).flatMap((volume) => {
    const told = (what: string, places: readonly Place[]): string[] => {
      const found = overlaps(places, left);
      left -= found.length;
      return found.map((pair) => `volume ${quote(volume.name)} (${what}): overlapping paths: ${pair}`);
    };
    const sources = volume.projected?.sources ?? [];
    const empty = sources.filter((source) => Object.values(source).every((value) => value === undefined));
    return [
      ...told(`ConfigMap ${quote(volume.configMap?.name ?? '')}`, placesOf(volume.configMap?.items, '')),
      ...told(`Secret ${quote(volume.secret?.secretName ?? '')}`, placesOf(volume.secret?.items, '')),
      ...told('DownwardAPI', placesOf(volume.downwardAPI?.items, '')),
      ...empty.map(() => `volume ${quote(volume.name)} (Projected) has no sources provided`),
      ...told('Projected', sources.flatMap(placesOfProjection)),
    ];
  });
}
