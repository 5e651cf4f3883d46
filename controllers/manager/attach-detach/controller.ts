import pLimit from 'p-limit';
import { isControlledBy } from '../../../api/meta/kube-object.ts';
import { allContainerStatuses } from '../../../api/pods/containers.ts';
import { isPodFinished } from '../../../api/pods/pod-phase.ts';
import type {
  CSIPersistentVolumeSource,
  Node,
  PersistentVolume,
  PersistentVolumeClaim,
  Pod,
} from '../../../api/types/core-v1.ts';
import type { CSIDriver, VolumeAttachment } from '../../../api/types/storage-v1.ts';
import { isReady } from '../../../api/meta/conditions.ts';
import { deepEqual } from '../../../api/meta/deep-equal.ts';
import { claimNameOf, claimNamesOf } from '../../../api/pods/pod-references.ts';
import { hasTaint, outOfServiceTaint } from '../../../api/pods/tolerations.ts';
import { elapsedMs } from '../../../base/clock.ts';
import { ifFound, isAlreadyExists } from '../../../client/api-errors.ts';
import {
  csiDrivers,
  nodes,
  persistentVolumeClaims,
  persistentVolumes,
  pods,
  volumeAttachments,
} from '../../../client/resources.ts';
import { controllerOf, keyOf, type KubeClient, type Lister, type ResourceClient } from '../../../client/types.ts';
import { attachmentName, mountedNameOf, uniqueVolumeName } from '../../../client/volume-attachment.ts';
import type { Controller, ControllerContext } from '../controller-context.ts';
import { keyReconciler } from '../key-reconciler.ts';
import { changed, watch } from '../watch.ts';
import { attachEvents, volumeOf, type WantedAttachment } from './attach-events.ts';

export interface AttachmentInput {
  readonly pods: readonly Pod[];
  readonly claimNamed: (namespace: string, name: string) => PersistentVolumeClaim | undefined;
  readonly volumeNamed: (name: string) => PersistentVolume | undefined;
  readonly driverNamed: (name: string) => CSIDriver | undefined;
}

const attachmentFor = (source: CSIPersistentVolumeSource, volume: string, nodeName: string): VolumeAttachment => ({
  metadata: { name: attachmentName(source, nodeName) },
  spec: { attacher: source.driver, nodeName, source: { persistentVolumeName: volume } },
});

/** True if the pod will run no container again. A pod deleted before it starts may never reach a final phase. */
function isDone(pod: Pod): boolean {
  const isIdle = allContainerStatuses(pod).every(({ state }) => state?.waiting ?? state?.terminated);
  return isPodFinished(pod) || (pod.metadata?.deletionTimestamp !== undefined && isIdle);
}

/** Returns '' for a pending or lost claim, because the volume that it names may belong to another claim. */
const boundVolumeOf = (claim: PersistentVolumeClaim | undefined): string =>
  ['Pending', 'Lost'].includes(claim?.status?.phase ?? '') ? '' : (claim?.spec?.volumeName ?? '');

/** Leaves out the claim of an ephemeral volume if the pod does not own it. */
function volumeNamesOf(pod: Pod, { claimNamed }: AttachmentInput): Set<string> {
  const names = (pod.spec?.volumes ?? []).flatMap((volume) => {
    const claim = claimNamed(pod.metadata?.namespace ?? '', claimNameOf(pod, volume) ?? '');
    return claim && (!volume.ephemeral || isControlledBy(claim, pod)) ? boundVolumeOf(claim) : [];
  });
  return new Set(names);
}

/** The wanted attachments by name: one per volume and node, if a pod on that node needs the volume. */
function wantedAttachments(input: AttachmentInput): Map<string, WantedAttachment> {
  const wanted = new Map<string, WantedAttachment>();
  for (const pod of input.pods) {
    const nodeName = pod.spec?.nodeName;
    if (!nodeName || isDone(pod)) continue;
    for (const volumeName of volumeNamesOf(pod, input)) {
      const csi = input.volumeNamed(volumeName)?.spec?.csi;
      if (!csi || input.driverNamed(csi.driver)?.spec.attachRequired === false) continue;
      const attachment = attachmentFor(csi, volumeName, nodeName);
      const users = wanted.get(keyOf(attachment))?.users ?? [];
      users.push(pod);
      wanted.set(keyOf(attachment), { ...attachment, users });
    }
  }
  return wanted;
}

/** How long we wait for a NotReady node to unmount an unneeded volume before we detach it anyway. */
const unmountMsMax = 6 * 60_000;

/** True if the node's kubelet leaves attaching to this controller. */
const isManaged = (node: Node | undefined): boolean =>
  node?.metadata?.annotations?.['volumes.kubernetes.io/controller-managed-attach-detach'] !== undefined;

/** Returns the unique name of the attached disk, or ''. A user may have removed or replaced its volume. */
function diskOf(attachment: VolumeAttachment, volume: PersistentVolume | undefined, node: Node | undefined): string {
  const csi = volume?.spec?.csi;
  const isSame = csi && attachmentName(csi, attachment.spec.nodeName) === keyOf(attachment);
  return isSame ? uniqueVolumeName(csi.driver, csi.volumeHandle) : (mountedNameOf(attachment, node) ?? '');
}

/** False while we wait for the unmount. A force-deleted pod's volume stays mounted, and detaching can lose writes. */
function mayDetach(attachment: VolumeAttachment, node: Node | undefined, leftMs: number): boolean {
  if (!node || mountedNameOf(attachment, node) === undefined) return true;
  return hasTaint(node, outOfServiceTaint) || (leftMs <= 0 && !isReady(node));
}

/** Attachments are written concurrently, so that a slow webhook does not delay each by all those before it. */
const limit = pLimit(50);

/**
 * Checks the node on the server first: the cache may not show yet that the node uses the volume, and our write of
 * `volumesAttached` may have failed.
 */
async function detach(
  client: KubeClient,
  attachment: VolumeAttachment,
  uniqueName: string,
  isDue: (attachment: VolumeAttachment, node?: Node) => boolean,
): Promise<void> {
  const { nodeName } = attachment.spec;
  const node = await ifFound(client.resource(nodes).get(nodeName));
  if (!isDue(attachment, node)) throw new Error(`node ${nodeName} still uses volume "${volumeOf(attachment)}"`);
  if (node?.status?.volumesAttached?.some(({ name }) => name === uniqueName))
    throw new Error(`node ${nodeName} still lists volume "${volumeOf(attachment)}" as attached`);
  await ifFound(client.resource(volumeAttachments).delete(keyOf(attachment)));
}

/** Maps the name of each attachment that must wait to the attachment that holds its ReadWriteOnce volume. */
function holdersOf(
  missing: readonly VolumeAttachment[],
  existing: readonly VolumeAttachment[],
  volumeNamed: AttachmentInput['volumeNamed'],
  uniqueNameOf: (attachment: VolumeAttachment) => string,
): Map<string, VolumeAttachment> {
  // Several PersistentVolumes can name the same disk.
  const byVolume = Map.groupBy([...existing, ...missing], uniqueNameOf);
  const holders = new Map<string, VolumeAttachment>();
  for (const each of missing) {
    const modes = volumeNamed(volumeOf(each))?.spec?.accessModes;
    const holder = byVolume.get(uniqueNameOf(each))?.[0] ?? each;
    if (modes?.every((mode) => mode.startsWith('ReadWriteOnce')) && keyOf(holder) !== keyOf(each))
      holders.set(keyOf(each), holder);
  }
  return holders;
}

/**
 * Returns the cached attachments, and those that we have created but the cache lacks. `unseen` names the attachments
 * that we tried to create. A name is removed once the cache shows it or the server lacks it.
 */
async function withUnseen(
  resource: ResourceClient<VolumeAttachment>,
  cache: Lister<VolumeAttachment>,
  unseen: Set<string>,
): Promise<VolumeAttachment[]> {
  const all = [...cache.list()];
  for (const each of all) unseen.delete(keyOf(each));
  for (const name of unseen) {
    const found = await ifFound(resource.get(name));
    if (found) all.push(found);
    else unseen.delete(name);
  }
  return all;
}

/** Updates the node's `volumesAttached`. Kubernetes' kubelet mounts a volume only after it is listed there. */
async function reportAttached(client: KubeClient, node: Node, uniqueNames: readonly string[]): Promise<void> {
  const names = uniqueNames.filter((name) => name !== '').sort();
  const listed = (node.status?.volumesAttached ?? []).map(({ name }) => name);
  if (deepEqual(names, listed)) return;
  const status = { volumesAttached: names.map((name) => ({ name, devicePath: '' })) };
  await ifFound(client.resource(nodes).patch(keyOf(node), 'merge', { status }, '', 'status'));
}

/** Returns the attachments' nodes by name. A deleted node may still run, so its last reported mounts count. */
function nodesOf(
  attachments: readonly VolumeAttachment[],
  hosts: Lister<Node>,
  before: ReadonlyMap<string, Node>,
): Map<string, Node> {
  const nodeNamed = (name: string): Node =>
    hosts.get(name) ?? { status: { volumesInUse: before.get(name)?.status?.volumesInUse } };
  return new Map(attachments.map(({ spec }) => [spec.nodeName, nodeNamed(spec.nodeName)]));
}

const nodeState = (node: Node): unknown => [
  node.status?.volumesInUse,
  node.status?.volumesAttached,
  isReady(node),
  hasTaint(node, outOfServiceTaint),
  isManaged(node),
];

const everything = 'all';
const wakes = (): string => everything;
const watches = [
  watch(pods, {
    when: changed((pod) => [pod.spec?.nodeName, isDone(pod)]),
    wakes: (pod) => (claimNamesOf(pod).length > 0 ? everything : undefined),
  }),
  watch(persistentVolumeClaims, {
    on: ['added', 'updated'],
    when: (claim, before) =>
      boundVolumeOf(claim) !== boundVolumeOf(before) || controllerOf(claim)?.uid !== controllerOf(before ?? {})?.uid,
    wakes,
  }),
  watch(persistentVolumes, { on: ['added'], when: ({ spec }) => spec?.csi !== undefined, wakes }),
  watch(nodes, { when: changed(nodeState), wakes }),
  watch(csiDrivers, { wakes }),
  watch(volumeAttachments, { wakes }),
];

/** Asks the attachers of CSI drivers to attach the volumes of pods to their nodes, and to detach them. */
export function attachDetachController(context: ControllerContext): Controller {
  const { client, clock, informers } = context;
  const running = informers.informer(pods).lister;
  const claims = informers.informer(persistentVolumeClaims).lister;
  const volumes = informers.informer(persistentVolumes).lister;
  const drivers = informers.informer(csiDrivers).lister;
  const hosts = informers.informer(nodes).lister;
  const attachments = informers.informer(volumeAttachments).lister;
  const volumeNamed = (name: string): PersistentVolume | undefined => volumes.get(name);
  const uniqueNameOf = (each: VolumeAttachment): string =>
    diskOf(each, volumeNamed(volumeOf(each)), knownNodes.get(each.spec.nodeName));
  const recordEvents = attachEvents(context.recorder('attachdetach-controller'));
  let knownNodes = new Map<string, Node>();
  let deadlinesMs = new Map<string, number>();
  const unseen = new Set<string>();
  const controller = keyReconciler(context, {
    name: 'attachdetach',
    watches,
    async reconcile() {
      const wanted = wantedAttachments({
        pods: running.list(),
        claimNamed: (namespace, name) => claims.get(name, namespace),
        volumeNamed,
        driverNamed: (name) => drivers.get(name),
      });
      const nowMs = elapsedMs(clock);
      // attachments whose names do not start with `csi-` belong to other programs
      const ours = attachments
        .list()
        .filter((each) => keyOf(each).startsWith('csi-') && !each.metadata?.deletionTimestamp);
      knownNodes = nodesOf(ours, hosts, knownNodes);
      const unwanted = ours.filter((each) => !wanted.has(keyOf(each)));
      deadlinesMs = new Map(unwanted.map(keyOf).map((name) => [name, deadlinesMs.get(name) ?? nowMs + unmountMsMax]));
      const leftMsOf = (each: VolumeAttachment): number => (deadlinesMs.get(keyOf(each)) ?? 0) - nowMs;
      const isDue = (each: VolumeAttachment, node?: Node): boolean => mayDetach(each, node, leftMsOf(each));
      const due = new Set(unwanted.filter((each) => isDue(each, knownNodes.get(each.spec.nodeName))));
      for (const each of unwanted)
        if (!due.has(each) && leftMsOf(each) > 0) controller.enqueue(everything, leftMsOf(each));
      const attached = Map.groupBy(
        ours.filter((each) => each.status?.attached && !due.has(each)),
        ({ spec }) => spec.nodeName,
      );
      const resource = client.resource(volumeAttachments);
      const errors: unknown[] = [];
      const note = (error: unknown): void => void (isAlreadyExists(error) || errors.push(error));
      // Write the status first, so that no kubelet mounts a volume that is being detached.
      for (const node of hosts.list())
        await reportAttached(client, node, (attached.get(keyOf(node)) ?? []).map(uniqueNameOf)).catch(note);
      await limit.map(due, (each) => detach(client, each, uniqueNameOf(each), isDue).catch(note));
      // An unmanaged node gets no new attachments, but keeps those that its pods use.
      const missing = [...wanted.values()].filter(
        (each) => !attachments.get(keyOf(each)) && isManaged(hosts.get(each.spec.nodeName)),
      );
      const existing = await withUnseen(resource, attachments, unseen);
      const holders = holdersOf(missing, existing, volumeNamed, uniqueNameOf);
      recordEvents({ wanted, holders, attachmentNamed: (name) => attachments.get(name) });
      const free = missing.filter((each) => !holders.has(keyOf(each)));
      for (const each of free) unseen.add(keyOf(each));
      await limit.map(free, ({ metadata, spec }) => resource.create({ metadata, spec }).catch(note));
      if (errors.length > 0) throw errors[0];
    },
  });
  return controller;
}
