/** Builds the certificate files of projected volumes: ClusterTrustBundles, and the pod's own certificate and key. */
import { createHash } from 'node:crypto';
import { base64In, pemBlocks, pemText } from '../../../api/meta/pem.ts';
import { matcherOfSelector } from '../../../api/meta/labels.ts';
import type { ClusterTrustBundle } from '../../../api/types/certificates-v1.ts';
import type { ClusterTrustBundleProjection, PodCertificateProjection } from '../../../api/types/core-v1.ts';
import type { VolumeFile } from './atomic-files.ts';
import { MissingSourceError } from '../sources/missing-source.ts';
import type { PodSources } from '../sources/pod-sources.ts';
import type { PodCredentials } from '../sources/pod-certificates.ts';

/** Returns each certificate once, sorted by hash so that no program relies on the order. */
export function trustAnchorsOf(bundles: readonly ClusterTrustBundle[]): string {
  const anchors = new Map<string, string>();
  for (const { spec } of bundles) {
    for (const block of pemBlocks(spec.trustBundle)) {
      const base64 = base64In(block);
      anchors.set(createHash('sha256').update(base64).digest('hex'), pemText(block.type, base64));
    }
  }
  return [...anchors]
    .toSorted(([a], [b]) => (a < b ? -1 : 1))
    .map(([, text]) => text)
    .join('');
}

export async function trustBundleText(sources: PodSources, source: ClusterTrustBundleProjection): Promise<string> {
  const { name, signerName, labelSelector, optional } = source;
  if (name !== undefined) {
    const [bundle] = await sources.trustBundles({ name });
    if (bundle === undefined && !optional) throw new MissingSourceError(`clustertrustbundle "${name}" not found`);
    return trustAnchorsOf(bundle === undefined ? [] : [bundle]);
  }
  // an absent selector matches nothing, and an empty one matches everything
  const matcher = matcherOfSelector(labelSelector);
  const all = labelSelector === undefined ? [] : await sources.trustBundles({ signerName });
  const matching = all.filter(({ metadata }) => matcher.matches(metadata?.labels ?? {}));
  if (matching.length > 0 || optional) return trustAnchorsOf(matching);
  throw new MissingSourceError('combination of signerName and labelSelector matched zero ClusterTrustBundles');
}

export function credentialFiles(
  { credentialBundlePath, keyPath, certificateChainPath }: PodCertificateProjection,
  { key, chain }: PodCredentials,
  access: Omit<VolumeFile, 'data'>,
): Map<string, VolumeFile> {
  const texts: [string | undefined, string][] = [
    [credentialBundlePath, key + chain],
    [keyPath, key],
    [certificateChainPath, chain],
  ];
  return new Map(texts.flatMap(([path, text]) => (path ? [[path, { ...access, data: Buffer.from(text) }]] : [])));
}
