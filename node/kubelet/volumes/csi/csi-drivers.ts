import { watch, type FSWatcher } from 'node:fs';
import { lstat, mkdir } from 'node:fs/promises';
import { join } from 'node:path';
import type { Node } from '../../../../api/types/core-v1.ts';
import type { CSINode, CSINodeDriver } from '../../../../api/types/storage-v1.ts';
import type { Clock } from '../../../../base/clock.ts';
import { readNamesOrEmpty } from '../../../../base/system/read-or-empty.ts';
import type { Log } from '../../../../base/log.ts';
import { ifFound, messageOf } from '../../../../client/api-errors.ts';
import { csiNodes, nodes } from '../../../../client/resources.ts';
import type { KubeClient } from '../../../../client/types.ts';
import { PeriodicTask } from '../../../../base/time/periodic-task.ts';
import { csiCall } from './csi-call.ts';
import type { NodeInfo } from './csi-proto.ts';

export interface CsiDriversOptions {
  readonly client: KubeClient;
  readonly clock: Clock;
  readonly log: Log;
  readonly nodeName: string;
  /** the kubelet's folder. Drivers put their registration sockets into its subfolder `plugins_registry` */
  readonly dataDir: string;
  readonly node: () => Node | undefined;
}

interface Driver {
  readonly name: string;
  /** the socket of its CSI services */
  readonly socket: string;
  readonly info: NodeInfo;
  /** the inode and mtime of its registration socket, to detect a new socket at the same path */
  readonly stamp: string;
}

const pluginType = 'CSIPlugin';
const nodeIdAnnotation = 'csi.volume.kubernetes.io/nodeid';
/** The interval between scans, which retry drivers that were not ready when their socket appeared. */
const scanPeriodMs = 10_000;

const foldersMax = 1000;

/**
 * Searches `root` recursively. Returns the stamp (inode and mtime) of each socket by path, and the folders that it
 * searched. Skips names with a leading dot.
 */
async function socketsIn(root: string): Promise<{ sockets: Map<string, string>; folders: string[] }> {
  const sockets = new Map<string, string>();
  const folders = [root];
  for (const folder of folders) {
    for (const name of await readNamesOrEmpty(folder)) {
      const path = join(folder, name);
      const found = name.startsWith('.') ? undefined : await lstat(path, { bigint: true }).catch(() => undefined);
      // the stamp includes the mtime, because a new socket often gets the inode of the old one
      if (found?.isSocket()) sockets.set(path, `${found.ino}/${found.mtimeNs}`);
      else if (found?.isDirectory() && folders.length < foldersMax) folders.push(path);
    }
  }
  return { sockets, folders };
}

const csiNodeDriver = ({ name, info }: Driver): CSINodeDriver => ({
  name,
  nodeID: info.nodeId,
  topologyKeys: Object.keys(info.accessibleTopology?.segments ?? {}),
  ...(info.maxVolumesPerNode > 0 && { allocatable: { count: info.maxVolumesPerNode } }),
});

/** Finds the CSI drivers of this node, and registers them in the cluster. */
export class CsiDrivers {
  readonly #options: CsiDriversOptions;
  readonly #folder: string;
  /** the drivers by the paths of their registration sockets, the newest last */
  readonly #drivers = new Map<string, Driver>();
  #rounds: PeriodicTask | undefined;
  #watchers: FSWatcher[] = [];
  /** true if the Node or CSINode may still list a removed driver; undefined until the kubelet knows its Node */
  #isUnpublished: boolean | undefined;
  #nodeUid: string | undefined;

  constructor(options: CsiDriversOptions) {
    this.#options = options;
    this.#folder = join(options.dataDir, 'plugins_registry');
  }

  /** Returns undefined if the driver has not registered here. */
  socketOf(driver: string): string | undefined {
    return [...this.#drivers.values()].findLast(({ name }) => name === driver)?.socket;
  }

  async start(): Promise<void> {
    const { clock, log } = this.#options;
    await mkdir(this.#folder, { recursive: true });
    const options = { clock, log, periodMs: scanPeriodMs, what: 'register CSI drivers' };
    const rounds = new PeriodicTask(options, () => this.#scan()).schedule();
    this.#rounds = rounds;
    void rounds.now();
  }

  async stop(): Promise<void> {
    await this.#rounds?.stop();
    this.#watch([]);
  }

  /**
   * Restarts the file system watches, because a folder may have been replaced. If a watch fails, the periodic scans
   * still find new sockets.
   */
  #watch(folders: readonly string[]): void {
    const before = this.#watchers;
    this.#watchers = folders.flatMap((folder) => {
      try {
        return watch(folder, () => void this.#rounds?.now()).on('error', () => {});
      } catch {
        return [];
      }
    });
    for (const watcher of before) watcher.close();
  }

  async #scan(): Promise<void> {
    // watch first, so that no socket appears unnoticed
    this.#watch((await socketsIn(this.#folder)).folders);
    const { sockets } = await socketsIn(this.#folder);
    for (const [path, { stamp }] of this.#drivers) {
      if (sockets.get(path) === stamp) continue;
      this.#drivers.delete(path);
      this.#isUnpublished = true;
    }
    const node = this.#options.node();
    if (node === undefined) return;
    // a driver may have been removed while the kubelet was down
    this.#isUnpublished ??= node.metadata?.annotations?.[nodeIdAnnotation] !== undefined;
    // deleting a Node also deletes its CSINode, so publish the drivers again once the kubelet has recreated the Node
    if (node.metadata?.uid !== this.#nodeUid && this.#drivers.size > 0) this.#isUnpublished = true;
    this.#nodeUid = node.metadata?.uid;
    for (const [path, stamp] of sockets) if (!this.#drivers.has(path)) await this.#register(path, stamp);
    if (this.#isUnpublished) await this.#publish();
    this.#isUnpublished = false;
  }

  async #register(path: string, stamp: string): Promise<void> {
    const { log } = this.#options;
    try {
      const plugin = await csiCall(path, '/pluginregistration.Registration/GetInfo', {});
      if (plugin.type !== pluginType) return;
      // if the driver reports no endpoint, it serves CSI on its registration socket
      const socket = plugin.endpoint || path;
      const info = await csiCall(socket, '/csi.v1.Node/NodeGetInfo', {});
      this.#drivers.set(path, { name: plugin.name, socket, info, stamp });
      await this.#publish();
      const status = { pluginRegistered: true, error: '' };
      await csiCall(path, '/pluginregistration.Registration/NotifyRegistrationStatus', status);
      log.info({ driver: plugin.name }, 'registered a CSI driver');
    } catch (error) {
      if (this.#drivers.delete(path)) this.#isUnpublished = true;
      log.info({ socket: path, error: messageOf(error) }, 'could not register a CSI driver; trying again');
    }
  }

  async #publish(): Promise<void> {
    const { client, nodeName, node } = this.#options;
    // a driver may have two sockets during its rolling update, so keep only the newest entry for each name
    const all = [...new Map([...this.#drivers.values()].map((driver) => [driver.name, driver])).values()];
    const ids = Object.fromEntries(all.map(({ name, info }) => [name, info.nodeId]));
    const labels = Object.assign({}, ...all.map(({ info }) => info.accessibleTopology?.segments ?? {})) as object;
    const annotations = { [nodeIdAnnotation]: all.length > 0 ? JSON.stringify(ids) : null };
    await client.resource(nodes).patch(nodeName, 'merge', { metadata: { annotations, labels } });
    const spec = { drivers: all.map(csiNodeDriver) };
    const resource = client.resource(csiNodes);
    const ownerReferences = [{ apiVersion: 'v1', kind: 'Node', name: nodeName, uid: node()?.metadata?.uid ?? '' }];
    const old = await ifFound(resource.get(nodeName));
    const wanted: CSINode = { metadata: { ...old?.metadata, name: nodeName, ownerReferences }, spec };
    await (old === undefined ? resource.create(wanted) : resource.update(wanted));
  }
}
