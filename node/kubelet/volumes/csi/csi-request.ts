import { setOwn } from '../../../../api/meta/clone.ts';
import type { CSIPersistentVolumeSource, PersistentVolumeClaim, Pod } from '../../../../api/types/core-v1.ts';
import type { CSIDriver } from '../../../../api/types/storage-v1.ts';
import { rfc3339 } from '../../../../base/time/rfc3339.ts';
import { MissingSourceError } from '../../sources/missing-source.ts';
import { secretData, type PodSources } from '../../sources/pod-sources.ts';
import { accessMode, nodeCapability, type VolumeCapability } from './csi-proto.ts';

/** A volume that a pod needs from a CSI driver: a PersistentVolume or an inline volume. */
export interface WantedVolume {
  /** the name of the PersistentVolume or inline volume; also used as the name of the volume's folder */
  readonly name: string;
  readonly source: CSIPersistentVolumeSource;
  /** undefined for an inline volume */
  readonly claim?: PersistentVolumeClaim;
  readonly isBlock: boolean;
  readonly readonly: boolean;
  /** the access modes; the driver gets the first */
  readonly modes: readonly [string, ...string[]];
  readonly mountFlags: readonly string[];
}

export const unregisteredDriverText = (driver: string): string =>
  `kubernetes.io/csi: mounter.SetUpAt failed to get CSI client: driver name ${driver} not found in the list of registered CSI drivers`;

function accessModeOf(mode: string, capabilities: ReadonlySet<number>): number {
  if (mode === 'ReadOnlyMany') return accessMode.multiNodeReaderOnly;
  if (mode === 'ReadWriteMany') return accessMode.multiNodeMultiWriter;
  // older drivers support only one single-node write mode
  if (!capabilities.has(nodeCapability.singleNodeMultiWriter)) return accessMode.singleNodeWriter;
  return mode === 'ReadWriteOncePod' ? accessMode.singleNodeSingleWriter : accessMode.singleNodeMultiWriter;
}

export function capabilityOf(
  { source, modes, mountFlags, isBlock }: WantedVolume,
  capabilities: ReadonlySet<number>,
  group: number | undefined,
): VolumeCapability {
  const access = { accessMode: { mode: accessModeOf(modes[0], capabilities) } };
  if (isBlock) return { block: {}, ...access };
  const volumeMountGroup = group !== undefined && capabilities.has(nodeCapability.volumeMountGroup) ? `${group}` : '';
  return { mount: { fsType: source.fsType ?? '', mountFlags, volumeMountGroup }, ...access };
}

/**
 * True if the volume's files get the pod's fsGroup. The default fsGroupPolicy requires the access mode ReadWriteOnce or
 * ReadWriteOncePod, and an `fsType`.
 */
export function takesGroup(driver: CSIDriver | undefined, { source, modes }: WantedVolume): boolean {
  const policy = driver?.spec.fsGroupPolicy ?? 'ReadWriteOnceWithFSType';
  const hasOneWriter = modes.some((mode) => mode.startsWith('ReadWriteOnce'));
  return policy === 'File' || (policy !== 'None' && hasOneWriter && Boolean(source.fsType));
}

const podInfo = ({ metadata, spec }: Pod, isInline: boolean): Record<string, string> => ({
  'csi.storage.k8s.io/pod.name': metadata?.name ?? '',
  'csi.storage.k8s.io/pod.namespace': metadata?.namespace ?? '',
  'csi.storage.k8s.io/pod.uid': metadata?.uid ?? '',
  'csi.storage.k8s.io/serviceAccount.name': spec?.serviceAccountName ?? 'default',
  'csi.storage.k8s.io/ephemeral': String(isInline),
});

const tokensKey = 'csi.storage.k8s.io/serviceAccount.tokens';

/** Returns a token's expiration time, from its `exp` claim. */
function tokenExpiry(token: string): string {
  const [, payload = ''] = token.split('.');
  const { exp = 0 } = JSON.parse(Buffer.from(payload, 'base64url').toString() || '{}') as { exp?: number };
  return rfc3339(exp * 1000);
}

/** Returns the tokens of the pod's service account for the driver's audiences. */
async function tokensOf(pod: Pod, driver: CSIDriver | undefined, sources: PodSources): Promise<Record<string, string>> {
  const { namespace = '', name = '', uid = '' } = pod.metadata ?? {};
  const tokens: Record<string, { token: string; expirationTimestamp: string }> = {};
  for (const { audience, expirationSeconds } of driver?.spec.tokenRequests ?? []) {
    const account = pod.spec?.serviceAccountName || 'default';
    const token = await sources.token(namespace, account, { audience, expirationSeconds, pod: { name, uid } });
    if (token === undefined) throw new MissingSourceError(`service account "${account}" has no token`);
    setOwn(tokens, audience, { token, expirationTimestamp: tokenExpiry(token) });
  }
  return Object.keys(tokens).length === 0 ? {} : { [tokensKey]: JSON.stringify(tokens) };
}

/**
 * Returns the pod information and service account tokens that the CSIDriver object asks for. The caller adds them to
 * the volume's own attributes and secrets.
 */
export async function podContext(
  pod: Pod,
  driver: CSIDriver | undefined,
  sources: PodSources,
  isInline: boolean,
): Promise<{ readonly volumeContext: Record<string, string>; readonly secrets: Record<string, string> }> {
  const info = driver?.spec.podInfoOnMount ? podInfo(pod, isInline) : {};
  const tokens = await tokensOf(pod, driver, sources);
  return driver?.spec.serviceAccountTokenInSecrets
    ? { volumeContext: info, secrets: tokens }
    : { volumeContext: { ...info, ...tokens }, secrets: {} };
}

export async function secretsOf(
  sources: PodSources,
  reference: { name?: string; namespace?: string } | undefined,
): Promise<Record<string, string>> {
  if (!reference?.name) return {};
  const { name, namespace = '' } = reference;
  const secret = await sources.secret(namespace, name);
  if (secret === undefined) throw new MissingSourceError(`secret "${name}" not found`);
  return Object.fromEntries([...secretData(secret)].map(([key, value]) => [key, value.toString()]));
}
