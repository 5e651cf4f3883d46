import { createHash } from 'node:crypto';
import { mkdir, readFile, readdir, rm, rmdir } from 'node:fs/promises';
import { basename, dirname, join } from 'node:path';
import { undefinedIfMissing } from '../../../../base/files/is-missing.ts';
import { writeWhole } from '../../../../base/files/write-whole.ts';
import { claimNameOf } from '../../../../api/pods/pod-references.ts';
import type { PersistentVolume, PersistentVolumeClaim, Pod, Volume } from '../../../../api/types/core-v1.ts';
import type { CSIDriver, VolumeAttachment } from '../../../../api/types/storage-v1.ts';
import { OnePerKey } from '../../../../base/one-per-key.ts';
import { ifFound } from '../../../../client/api-errors.ts';
import type { EventRecorder } from '../../../../client/events.ts';
import { csiDrivers, volumeAttachments } from '../../../../client/resources.ts';
import type { KubeClient } from '../../../../client/types.ts';
import { attachmentName, uniqueVolumeName } from '../../../../client/volume-attachment.ts';
import { MissingSourceError } from '../../sources/missing-source.ts';
import type { PodSources } from '../../sources/pod-sources.ts';
import { tryEach } from '../../../../base/try-each.ts';
import { applyFsGroup } from '../volume-ownership.ts';
import { csiCall } from './csi-call.ts';
import { expandVolume } from '../expansion.ts';
import { nodeCapability } from './csi-proto.ts';
import {
  capabilityOf,
  podContext,
  secretsOf,
  takesGroup,
  unregisteredDriverText,
  type WantedVolume,
} from './csi-request.ts';

export interface CsiVolumesOptions {
  readonly client: KubeClient;
  readonly recorder: EventRecorder;
  readonly sources: PodSources;
  readonly nodeName: string;
  readonly dataDir: string;
  readonly socketOf: (driver: string) => string | undefined;
  /** Writes `CsiVolumes.inUse` to the node's `status.volumesInUse`. */
  readonly reportInUse: () => Promise<void>;
}

/** A pod's claim with its bound volume. */
export interface ClaimedVolume {
  readonly volume: PersistentVolume;
  readonly claim: PersistentVolumeClaim;
  /** the `readOnly` field of the pod's volume */
  readonly readonly: boolean;
}

/**
 * The content of vol_data.json, which lies beside the mount and tells a restarted kubelet how to unmount the volume.
 * The field names are those of Kubernetes.
 */
interface VolumeData {
  readonly driverName: string;
  readonly volumeHandle: string;
  /** '' if the driver does not stage volumes */
  readonly stagingPath: string;
  /** the default is the folder `mount` beside this file */
  readonly targetPath?: string;
}

/** Everything needed to call the CSI driver for one volume. */
interface Mounting {
  readonly wanted: WantedVolume;
  readonly socket: string;
  readonly driver: CSIDriver | undefined;
  readonly capabilities: ReadonlySet<number>;
  readonly targetPath: string;
  readonly stagingPath: string;
}

const dataFile = 'vol_data.json';
const podVolumes = (podDir: string): string => join(podDir, 'volumes', 'kubernetes.io~csi');
const hash = (text: string): string => createHash('sha256').update(text).digest('hex');
const uniqueNameOf = ({ wanted: { source } }: Mounting): string => uniqueVolumeName(source.driver, source.volumeHandle);
const isAttached = ({ wanted, driver }: Mounting): boolean =>
  wanted.claim !== undefined && driver?.spec.attachRequired !== false;

function wantedOf({ volume: { metadata, spec }, claim, readonly }: ClaimedVolume): WantedVolume {
  if (!spec?.csi) throw new MissingSourceError(`persistent volume "${metadata?.name}" has no CSI source`);
  const [first = 'ReadWriteOnce', ...others] = spec.accessModes ?? [];
  const isBlock = spec.volumeMode === 'Block';
  const { mountOptions: mountFlags = [] } = spec;
  return {
    name: metadata?.name ?? '',
    source: spec.csi,
    claim,
    isBlock,
    readonly,
    modes: [first, ...others],
    mountFlags,
  };
}

function inlineOf(pod: Pod, { name, csi }: Volume): WantedVolume {
  if (!csi) throw new MissingSourceError(`volume "${name}" has no CSI source`);
  const volumeHandle = `csi-${hash(`${pod.metadata?.uid}${name}`)}`;
  const { namespace } = pod.metadata ?? {};
  const secret = csi.nodePublishSecretRef && { name: csi.nodePublishSecretRef.name, namespace };
  const source = { ...csi, volumeHandle, nodePublishSecretRef: secret };
  const readonly = csi.readOnly === true;
  return { name, source, isBlock: false, readonly, modes: ['ReadWriteOnce'], mountFlags: [] };
}

/**
 * A driver may trust the attributes of persistent volumes, which only administrators write.
 * Any pod's author can write those of an inline volume, so this throws unless the driver explicitly allows inline
 * volumes.
 */
function checkLifecycleMode({ wanted, driver }: Mounting): void {
  const mode = wanted.claim === undefined ? 'Ephemeral' : 'Persistent';
  const listed = driver?.spec.volumeLifecycleModes ?? [];
  const modes = listed.length > 0 ? listed : ['Persistent'];
  // as in Kubernetes, block devices are not checked
  if (modes.includes(mode) || wanted.isBlock) return;
  const why = driver ? `only supports [${modes.map((each) => `"${each}"`).join(' ')}]` : 'no CSIDriver object';
  throw new MissingSourceError(
    'kubernetes.io/csi: mounter.SetupAt failed to check volume lifecycle mode: ' +
      `volume mode "${mode}" not supported by driver ${wanted.source.driver} (${why})`,
  );
}

/** Stages and publishes volumes of CSI drivers for pods, and unmounts them. */
export class CsiVolumes {
  readonly #options: CsiVolumesOptions;
  /**
   * Serializes the work on each volume, because CSI allows only one call at a time.
   * Staging and publishing for a pod run as one task, so that no other pod unstages the volume in between
   */
  readonly #turns = new OnePerKey();
  /** the folders of the volumes that wait for a refresh; more would delay the unmount while their driver hangs */
  readonly #refreshing = new Set<string>();
  #inUse = new Set<string>();

  constructor(options: CsiVolumesOptions) {
    this.#options = options;
  }

  /** Finds the volumes that were mounted before the kubelet restarted. */
  async start(): Promise<void> {
    this.#inUse = await this.#recorded();
  }

  /** The unique names of the volumes that must stay attached to the node. */
  get inUse(): string[] {
    return [...this.#inUse].toSorted();
  }

  /** Resolves with the volume's path on the host. */
  async publishPersistent(pod: Pod, podDir: string, claimed: ClaimedVolume): Promise<string> {
    const mounting = await this.#mounting(pod, podDir, wantedOf(claimed));
    return this.#mount(pod, podDir, mounting, claimed);
  }

  async publishInline(pod: Pod, podDir: string, volume: Volume): Promise<string> {
    return this.#mount(pod, podDir, await this.#mounting(pod, podDir, inlineOf(pod, volume)));
  }

  async #mount(pod: Pod, podDir: string, mounting: Mounting, claimed?: ClaimedVolume): Promise<string> {
    checkLifecycleMode(mounting);
    await this.#turns.run(uniqueNameOf(mounting), async () => {
      await this.#stage(pod, podDir, mounting);
      await this.#publish(pod, mounting);
      if (claimed) await this.#expand(pod, mounting, claimed);
    });
    return mounting.targetPath;
  }

  /**
   * Maintains mounted volumes: expands those whose claims have grown, and republishes those whose drivers require it,
   * for example to renew a certificate.
   */
  async refresh(pod: Pod, podDir: string): Promise<void> {
    const mounted = new Set(await readNames(podVolumes(podDir)));
    if (mounted.size === 0) return;
    await tryEach(pod.spec?.volumes ?? [], async (volume) => {
      const claimed = await this.#claimed(pod, volume);
      const wanted = claimed ? wantedOf(claimed) : volume.csi && inlineOf(pod, volume);
      if (wanted === undefined || !mounted.has(wanted.name)) return;
      const mounting = await this.#mounting(pod, podDir, wanted);
      const folder = join(podVolumes(podDir), wanted.name);
      if (this.#refreshing.has(folder)) return;
      this.#refreshing.add(folder);
      const turn = this.#turns.run(uniqueNameOf(mounting), async () => {
        if ((await readData(folder)) === undefined) return; // the pod has ended meanwhile
        if (claimed) await this.#expand(pod, mounting, claimed);
        if (mounting.driver?.spec.requiresRepublish) await this.#publish(pod, mounting);
      });
      await turn.finally(() => this.#refreshing.delete(folder));
    });
  }

  /** Returns the claim and its bound volume. Undefined unless the pod's volume is a claim bound to a CSI volume. */
  async #claimed(pod: Pod, volume: Volume): Promise<ClaimedVolume | undefined> {
    const { sources } = this.#options;
    const name = claimNameOf(pod, volume);
    const claim = name === undefined ? undefined : await sources.claim(pod.metadata?.namespace ?? '', name);
    const found = claim?.spec?.volumeName ? await sources.volume(claim.spec.volumeName) : undefined;
    if (!claim || !found?.spec?.csi) return undefined;
    return { volume: found, claim, readonly: volume.persistentVolumeClaim?.readOnly === true };
  }

  #socketOf(driver: string): string {
    const socket = this.#options.socketOf(driver);
    if (socket !== undefined) return socket;
    throw new MissingSourceError(unregisteredDriverText(driver));
  }

  async #mounting(pod: Pod, podDir: string, wanted: WantedVolume): Promise<Mounting> {
    const { name, source, claim, isBlock } = wanted;
    const socket = this.#socketOf(source.driver);
    const driver = await ifFound(this.#options.client.resource<CSIDriver>(csiDrivers).get(source.driver));
    const answer = await csiCall(socket, '/csi.v1.Node/NodeGetCapabilities', {});
    const capabilities = new Set(answer.capabilities.map(({ rpc }) => rpc?.type ?? 0));
    const plugins = join(this.#options.dataDir, 'plugins', 'kubernetes.io', 'csi');
    const devices = join(plugins, 'volumeDevices');
    const ownStaging = isBlock
      ? join(devices, 'staging', name)
      : join(plugins, source.driver, hash(source.volumeHandle), 'globalmount');
    return {
      wanted,
      socket,
      driver,
      capabilities,
      // both paths are inside the kubelet's folders, because a driver that runs in a pod can see those
      targetPath: isBlock
        ? join(devices, 'publish', name, pod.metadata?.uid ?? '')
        : join(podVolumes(podDir), name, 'mount'),
      stagingPath: claim && capabilities.has(nodeCapability.stageUnstageVolume) ? ownStaging : '',
    };
  }

  #request(pod: Pod, { wanted, capabilities, stagingPath }: Mounting) {
    return {
      volumeId: wanted.source.volumeHandle,
      stagingTargetPath: stagingPath,
      volumeCapability: capabilityOf(wanted, capabilities, pod.spec?.securityContext?.fsGroup),
    };
  }

  /** Stages the volume if the driver needs that. It first writes vol_data.json, for unmounting after a restart. */
  async #stage(pod: Pod, podDir: string, mounting: Mounting): Promise<void> {
    const { wanted, socket, stagingPath, targetPath } = mounting;
    const { source } = wanted;
    await this.#publishContext(mounting); // do not report a volume as in use before it is attached
    const folder = join(podVolumes(podDir), wanted.name);
    await mkdir(folder, { recursive: true, mode: 0o750 });
    const { driver: driverName, volumeHandle } = source;
    const data: VolumeData = { driverName, volumeHandle, stagingPath, targetPath };
    await writeWhole(join(folder, dataFile), JSON.stringify(data));
    this.#inUse.add(uniqueVolumeName(driverName, volumeHandle));
    if (isAttached(mounting)) await this.#options.reportInUse();
    if (stagingPath === '') return;
    // read it again, because a detach may have begun before the report
    const publishContext = await this.#publishContext(mounting);
    await mkdir(stagingPath, { recursive: true, mode: 0o750 });
    const secrets = await secretsOf(this.#options.sources, source.nodeStageSecretRef);
    const volumeContext = source.volumeAttributes ?? {};
    const request = { ...this.#request(pod, mounting), publishContext, volumeContext, secrets };
    await csiCall(socket, '/csi.v1.Node/NodeStageVolume', request);
  }

  async #publish(pod: Pod, mounting: Mounting): Promise<void> {
    const { wanted, socket, driver, capabilities, targetPath } = mounting;
    const { source, claim, readonly, isBlock } = wanted;
    const { sources } = this.#options;
    const context = await podContext(pod, driver, sources, claim === undefined);
    await mkdir(dirname(targetPath), { recursive: true, mode: 0o750 });
    await csiCall(socket, '/csi.v1.Node/NodePublishVolume', {
      ...this.#request(pod, mounting),
      publishContext: await this.#publishContext(mounting),
      volumeContext: { ...source.volumeAttributes, ...context.volumeContext },
      secrets: { ...(await secretsOf(sources, source.nodePublishSecretRef)), ...context.secrets },
      targetPath,
      readonly,
    });
    if (readonly || isBlock || capabilities.has(nodeCapability.volumeMountGroup)) return;
    if (takesGroup(driver, wanted)) await applyFsGroup(targetPath, pod);
  }

  async #expand(pod: Pod, mounting: Mounting, claimed: ClaimedVolume): Promise<void> {
    const { socket, capabilities, targetPath: volumePath, wanted } = mounting;
    if (wanted.readonly || !capabilities.has(nodeCapability.expandVolume)) return;
    await expandVolume(this.#options, pod, claimed, async (requiredBytes) => {
      const secrets = await secretsOf(this.#options.sources, wanted.source.nodeExpandSecretRef);
      const request = { ...this.#request(pod, mounting), volumePath, capacityRange: { requiredBytes }, secrets };
      await csiCall(socket, '/csi.v1.Node/NodeExpandVolume', request);
    });
  }

  /**
   * Returns the publish context that the driver's controller reported when it attached the volume.
   * Empty if the volume needs no attachment.
   */
  async #publishContext(mounting: Mounting): Promise<Record<string, string>> {
    if (!isAttached(mounting)) return {};
    const { source } = mounting.wanted;
    const { client, nodeName } = this.#options;
    const name = attachmentName(source, nodeName);
    const found = await ifFound(client.resource<VolumeAttachment>(volumeAttachments).get(name));
    if (found?.metadata?.deletionTimestamp)
      throw new MissingSourceError(`volume ${source.volumeHandle} is being detached from the node`);
    if (found?.status?.attached) return found.status.attachmentMetadata ?? {};
    const why = found?.status?.attachError?.message;
    throw new MissingSourceError(
      `volume ${source.volumeHandle} is not attached to the node yet${why ? `: ${why}` : ''}`,
    );
  }

  /** Unmounts all volumes of a pod. Rejects if a driver does not answer, so that the caller can retry. */
  async unpublishAll(podDir: string): Promise<void> {
    const folder = podVolumes(podDir);
    await tryEach(await readNames(folder), async (name) => {
      const own = join(folder, name);
      const data = await readData(own);
      if (data !== undefined)
        await this.#turns.run(uniqueVolumeName(data.driverName, data.volumeHandle), () => this.#unpublish(own, data));
      await rmdir(join(own, 'mount')).catch(() => {});
      await rmdir(own).catch(() => {});
    });
  }

  async #unpublish(folder: string, data: VolumeData): Promise<void> {
    const { driverName, volumeHandle: volumeId, stagingPath: stagingTargetPath } = data;
    const socket = this.#socketOf(driverName);
    const { targetPath = join(folder, 'mount') } = data;
    await csiCall(socket, '/csi.v1.Node/NodeUnpublishVolume', { volumeId, targetPath });
    if (dirname(targetPath) !== folder) await rmdir(dirname(targetPath)).catch(() => {}); // fails if other pods use it
    const name = uniqueVolumeName(driverName, volumeId);
    // another pod with a damaged vol_data.json for this volume may still use it, so fail instead of unstaging it
    const needed = stagingTargetPath === '' ? undefined : basename(folder);
    const isLastUser = !(await this.#recorded(folder, needed)).has(name);
    if (isLastUser && stagingTargetPath !== '') {
      await csiCall(socket, '/csi.v1.Node/NodeUnstageVolume', { volumeId, stagingTargetPath });
      for (const path of [stagingTargetPath, dirname(stagingTargetPath)]) await rmdir(path).catch(() => {}); // drivers may have removed it
    }
    await rm(join(folder, dataFile)); // last, because a retry or a restarted kubelet needs it
    if (isLastUser) this.#inUse.delete(name); // the next heartbeat reports the change
  }

  /**
   * Returns the unique names of all volumes that have a vol_data.json in a pod's folder, other than in `except`.
   * Skips a damaged file, unless its folder has the name `needed`.
   */
  async #recorded(except = '', needed?: string): Promise<Set<string>> {
    const all = join(this.#options.dataDir, 'pods');
    const names = new Set<string>();
    for (const uid of await readNames(all)) {
      const folder = podVolumes(join(all, uid));
      for (const name of await readNames(folder)) {
        if (join(folder, name) === except) continue;
        const data = await readData(join(folder, name)).catch((error: unknown) => {
          if (name === needed || !(error instanceof DamagedDataError)) throw error;
        });
        if (data !== undefined) names.add(uniqueVolumeName(data.driverName, data.volumeHandle));
      }
    }
    return names;
  }
}

const readNames = async (folder: string): Promise<string[]> => (await readdir(folder).catch(undefinedIfMissing)) ?? [];

class DamagedDataError extends Error {}

async function readData(folder: string): Promise<VolumeData | undefined> {
  const path = join(folder, dataFile);
  const text = await readFile(path, 'utf8').catch(undefinedIfMissing);
  if (!text) return undefined;
  try {
    const data = JSON.parse(text) as VolumeData;
    if (data.driverName && data.volumeHandle) return data;
  } catch {
    // reported below, like a missing field
  }
  throw new DamagedDataError(`${path} is damaged. Restore it, or delete it to skip the driver's unmount`);
}
