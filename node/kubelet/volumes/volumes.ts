import { existsSync } from 'node:fs';
import { chmod, mkdir, readdir, rename } from 'node:fs/promises';
import type {
  EmptyDirVolumeSource,
  KeyToPath,
  Pod,
  ProjectedVolumeSource,
  Volume,
  VolumeProjection,
} from '../../../api/types/core-v1.ts';
import { claimNameOf } from '../../../api/pods/pod-references.ts';
import { messageOf } from '../../../client/api-errors.ts';
import { hasFiles, writeAtomically, type VolumeFile } from './atomic-files.ts';
import { fieldValue, resourceValue, type NodeFacts } from '../sources/field-ref.ts';
import { unregisteredDriverText } from './csi/csi-request.ts';
import type { CsiVolumes } from './csi/csi-volumes.ts';
import { hostPathOf } from './host-path.ts';
import { deviceFolderOf } from './loop-device.ts';
import { claimedPath, type MountCsi } from './claimed-volume.ts';
import { memoryVolumeBytes, mountMemory } from './memory-volume.ts';
import { isMadeOfObjects, isWritten, mountedVolumes } from '../plan/mounted-volumes.ts';
import { credentialFiles, trustBundleText } from './projected-certificates.ts';
import type { LocalVolumes } from './local-volumes.ts';
import { MissingSourceError } from '../sources/missing-source.ts';
import { configMapData, secretData, type PodSources } from '../sources/pod-sources.ts';
import { setGroupRecursively, mayWrite, onlyUserOf } from './volume-ownership.ts';
import { isExternal, isMountedByOthers, saveVolumePaths, volumeFolderOf, type NodePods } from '../volume-paths.ts';

export interface VolumeContext {
  readonly pod: Pod;
  /** the pod's own folder on this node */
  readonly podDir: string;
  /** if the node cannot create a hostPath folder, it creates a substitute under this folder */
  readonly standIns: string;
  readonly sources: PodSources;
  readonly node: NodeFacts;
  readonly podIps: readonly string[];
  /** undefined if this node has no CSI drivers */
  readonly csi?: CsiVolumes;
  readonly localVolumes?: LocalVolumes;
  readonly nodePods?: NodePods;
  /** an output: the GIDs from the annotations of persistent volumes are added to this set */
  readonly groups?: Set<number>;
  /** true if containers are simulated. If so, no tmpfs is mounted, and a hostPath without a type is not created */
  readonly isSimulated?: boolean;
  /** reports a problem with a volume, such as a failed mount */
  readonly warn: (message: string, reason?: string) => void;
}

type Files = Map<string, VolumeFile>;
const defaultFileMode = 0o644;

/** Selects and renames keys. Without `items`, every key becomes a file. */
function picked(
  data: Map<string, Buffer>,
  items: readonly KeyToPath[] | undefined,
  missing: string,
  optional?: boolean,
): Files {
  if (!items?.length) return new Map([...data].map(([key, bytes]) => [key, { data: bytes, mode: undefined }]));
  const files: Files = new Map();
  for (const { key, path, mode } of items) {
    const bytes = data.get(key);
    if (bytes !== undefined) files.set(path, { data: bytes, mode });
    else if (!optional) throw new MissingSourceError(`${missing}: ${key}`);
  }
  return files;
}

/** Returns the files of one source. `place` is `<volume>/<index>`, the key under which a pod certificate is cached. */
async function projected(context: VolumeContext, source: VolumeProjection, place = ''): Promise<Files> {
  const { pod, sources, node, podIps } = context;
  const namespace = pod.metadata?.namespace ?? '';
  if (source.configMap) {
    const { name = '', items, optional } = source.configMap;
    const map = await sources.configMap(namespace, name);
    if (!map && !optional) throw new MissingSourceError(`configmap "${name}" not found`);
    const missing = 'configmap references non-existent config key';
    return picked(map ? configMapData(map) : new Map(), map ? items : [], missing, optional);
  }
  if (source.secret) {
    const { name = '', items, optional } = source.secret;
    const secret = await sources.secret(namespace, name);
    if (!secret && !optional) throw new MissingSourceError(`secret "${name}" not found`);
    const missing = 'references non-existent secret key';
    return picked(secret ? secretData(secret) : new Map(), secret ? items : [], missing, optional);
  }
  if (source.downwardAPI) {
    return new Map(
      (source.downwardAPI.items ?? []).map(({ path, fieldRef, resourceFieldRef, mode }) => {
        const text = fieldRef
          ? fieldValue(fieldRef.fieldPath, pod, node, podIps)
          : resourceFieldRef
            ? resourceValue(resourceFieldRef, pod, undefined, node)
            : '';
        return [path, { data: Buffer.from(text), mode }];
      }),
    );
  }
  if (source.serviceAccountToken) {
    const { path, audience, expirationSeconds } = source.serviceAccountToken;
    const account = pod.spec?.serviceAccountName || 'default';
    const identity = { name: pod.metadata?.name ?? '', uid: pod.metadata?.uid ?? '' };
    const token = await sources.token(namespace, account, { audience, expirationSeconds, pod: identity });
    if (token === undefined)
      throw new MissingSourceError(`failed to fetch token: serviceaccounts "${account}" not found`);
    return new Map([[path, { data: Buffer.from(token), ...secretAccess(pod) }]]);
  }
  if (source.clusterTrustBundle) {
    const { path } = source.clusterTrustBundle;
    const text = await trustBundleText(sources, source.clusterTrustBundle);
    return new Map([[path, { data: Buffer.from(text), ...secretAccess(pod) }]]);
  }
  if (source.podCertificate) {
    const credentials = await sources.certificate(pod, place, source.podCertificate);
    return credentialFiles(source.podCertificate, credentials, secretAccess(pod));
  }
  const [kind] = Object.keys(source);
  if (kind === undefined) return new Map();
  throw new MissingSourceError(`projected sources of type ${kind} are not supported by this kubelet`);
}

/** Returns the mode and owner of tokens and keys. The mode is 0600 if the pod runs as one user or has an fsGroup. */
function secretAccess(pod: Pod): { mode: number | undefined; user: number | undefined } {
  const user = onlyUserOf(pod);
  const isPrivate = user !== undefined || pod.spec?.securityContext?.fsGroup !== undefined;
  return { mode: isPrivate ? 0o600 : undefined, user };
}

/** Returns the files of a configMap, secret, downwardAPI or projected volume. Undefined for other kinds. */
async function filesOf(context: VolumeContext, volume: Volume): Promise<{ files: Files; mode: number } | undefined> {
  const { configMap, secret, downwardAPI, projected: projection } = volume;
  if (configMap) {
    return { files: await projected(context, { configMap }), mode: configMap.defaultMode ?? defaultFileMode };
  }
  if (secret) {
    const { secretName, items, optional } = secret;
    const files = await projected(context, { secret: { name: secretName, items, optional } });
    return { files, mode: secret.defaultMode ?? defaultFileMode };
  }
  if (downwardAPI) {
    return { files: await projected(context, { downwardAPI }), mode: downwardAPI.defaultMode ?? defaultFileMode };
  }
  if (!projection) return undefined;
  return {
    files: await allProjected(context, volume.name, projection),
    mode: projection.defaultMode ?? defaultFileMode,
  };
}

/** Reads all sources of a projected volume. If several fail, one error lists them all. */
async function allProjected(
  context: VolumeContext,
  volume: string,
  { sources }: ProjectedVolumeSource,
): Promise<Files> {
  const files: Files = new Map();
  const failures = new Set<string>();
  for (const [i, source] of (sources ?? []).entries()) {
    try {
      for (const [path, file] of await projected(context, source, `${volume}/${i}`)) files.set(path, file);
    } catch (error) {
      failures.add(messageOf(error));
    }
  }
  const [first, ...more] = failures;
  if (first === undefined) return files;
  throw new MissingSourceError(more.length === 0 ? first : `[${[first, ...more].join(', ')}]`);
}

/** Creates an emptyDir. It sets the mode only on creation, so that a container's later changes are kept. */
async function makeEmptyDir(context: VolumeContext, folder: string, source: EmptyDirVolumeSource): Promise<void> {
  const { pod, node, isSimulated } = context;
  if (!existsSync(folder)) {
    // the folder gets its name last, so that a killed kubelet cannot leave it with the wrong mode
    const unfinished = `${folder}.new`;
    await mkdir(unfinished, { recursive: true });
    await chmod(unfinished, 0o777);
    await rename(unfinished, folder);
  }
  if (source.medium === 'Memory' && isSimulated !== true) {
    const bytes = memoryVolumeBytes(pod, source, node.allocatable['memory'] ?? '0');
    await mountMemory(folder, bytes);
  }
  const group = pod.spec?.securityContext?.fsGroup;
  if (group !== undefined && (await readdir(folder)).length === 0) await setGroupRecursively(folder, group, mayWrite);
}

function unsupported(volume: Volume): string {
  if (volume.csi) return unregisteredDriverText(volume.csi.driver);
  const kind = Object.keys(volume).find((key) => key !== 'name') ?? 'unknown';
  return `volumes of type ${kind} are not supported by this kubelet`;
}

/** Prepares one volume, and resolves with its path on the host. */
export async function prepareVolume(context: VolumeContext, volume: Volume): Promise<string> {
  const folder = volumeFolderOf(context.podDir, volume.name);
  const { pod, podDir, standIns, sources, csi, localVolumes, isSimulated, groups, nodePods, warn } = context;
  const claimName = claimNameOf(pod, volume);
  const readonly = volume.persistentVolumeClaim?.readOnly === true;
  const mountCsi: MountCsi | undefined =
    csi && ((found, claim) => csi.publishPersistent(pod, podDir, { volume: found, claim, readonly }));
  const note = (message: string): void => warn(message, 'HostPathNotWritable');
  const place = { standIns, isSimulated, isReadOnly: readonly || !isWritten(pod, volume), note };
  if (claimName !== undefined) {
    const isShared = nodePods && isMountedByOthers(pod, claimName, nodePods);
    const more = { folder: deviceFolderOf(podDir, volume.name), mountCsi, localVolumes, groups, isShared, warn };
    return claimedPath(sources, pod, volume.name, claimName, {
      ...place,
      ...more,
      node: context.node,
      isClaimReadOnly: readonly,
    });
  }
  if (volume.csi && csi) return csi.publishInline(pod, podDir, volume);
  if (volume.image) return ''; // the kubelet pulls it with the containers' images
  if (volume.hostPath) return hostPathOf(volume.hostPath, place);
  if (volume.emptyDir) {
    await makeEmptyDir(context, folder, volume.emptyDir);
    return folder;
  }
  const made = await filesOf(context, volume);
  if (made === undefined) {
    throw new MissingSourceError(unsupported(volume));
  }
  await mkdir(folder, { recursive: true });
  // hide Secrets from the machine's other users. A pod with its own user namespace may be mounted as one of them
  if (context.pod.spec?.hostUsers !== false) await chmod(context.podDir, 0o750);
  const group = context.pod.spec?.securityContext?.fsGroup;
  // Use the same folder modes as Kubernetes: 0777 for a ConfigMap, and 1777 (as for a tmpfs) for the other types.
  // Containers mount these folders read-only, so they cannot write to them.
  const folderMode = volume.configMap ? 0o777 : 0o1777;
  await writeAtomically(folder, made.files, { mode: made.mode, group, folderMode });
  return folder;
}

const failureText = ({ name }: Volume, error: unknown): string =>
  `MountVolume.SetUp failed for volume "${name}" : ${messageOf(error)}`;

/**
 * Prepares the volumes that containers mount, and returns their host paths by name. A volume that fails causes a
 * warning. It is omitted unless it still has files from an earlier call, as when its ConfigMap or Secret was deleted.
 */
export async function mountVolumes(context: VolumeContext): Promise<Map<string, string>> {
  const paths = new Map<string, string>();
  for (const volume of mountedVolumes(context.pod)) {
    try {
      paths.set(volume.name, await prepareVolume(context, volume));
    } catch (error) {
      context.warn(failureText(volume, error));
      const folder = volumeFolderOf(context.podDir, volume.name);
      if (await hasFiles(folder)) paths.set(volume.name, folder);
    }
  }
  // only metrics need the saved paths, so a failed write must not keep the pod from starting
  if (context.pod.spec?.volumes?.some(isExternal)) await saveVolumePaths(context.podDir, paths).catch(() => {});
  return paths;
}

/**
 * Updates the files of ConfigMaps and Secrets, and renews tokens before they expire.
 * A volume whose source was deleted keeps its files, with a warning. Volumes that are not mounted yet are skipped.
 */
export async function refreshVolumes(context: VolumeContext): Promise<void> {
  for (const volume of context.pod.spec?.volumes ?? []) {
    if (!isMadeOfObjects(volume) || !(await hasFiles(volumeFolderOf(context.podDir, volume.name)))) continue;
    try {
      await prepareVolume(context, volume);
    } catch (error) {
      context.warn(failureText(volume, error));
    }
  }
}
