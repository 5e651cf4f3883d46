import { watch } from 'node:fs';
import type { FSWatcher } from 'node:fs';
import { mkdir, readdir } from 'node:fs/promises';
import { join } from 'node:path';
import type { Node } from '../../../../api/types/core-v1.ts';
import type { CSINode, CSINodeDriver } from '../../../../api/types/storage-v1.ts';
import type { Clock } from '../../../../base/clock.ts';
import type { Log } from '../../../../base/log.ts';
import { isNotFound, messageOf } from '../../../../client/api-errors.ts';
import { csiNodes, nodes } from '../../../../client/resources.ts';
import type { KubeClient } from '../../../../client/types.ts';
import { repeat } from '../../housekeeping/repeat.ts';
import type { Repeated } from '../../housekeeping/repeat.ts';
import { csiCall } from './csi-call.ts';
import type { NodeInfo } from './csi-proto.ts';

export interface CsiDriversOptions {
  readonly client: KubeClient;
  readonly clock: Clock;
  readonly log: Log;
  readonly nodeName: string;
  /** the kubelet's folder, in which drivers put their sockets into `plugins_registry` */
  readonly dataDir: string;
  readonly node: () => Node | undefined;
}

interface Driver {
  readonly name: string;
  /** the socket of its CSI services */
  readonly socket: string;
  readonly info: NodeInfo;
}

const pluginType = 'CSIPlugin';
const nodeIdAnnotation = 'csi.volume.kubernetes.io/nodeid';
/** The period of checks for drivers that were not ready when their socket appeared. */
const lookMs = 10_000;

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
  /** the drivers by the names of their registration sockets */
  readonly #drivers = new Map<string, Driver>();
  #rounds: Repeated | undefined;
  #watcher: FSWatcher | undefined;

  constructor(options: CsiDriversOptions) {
    this.#options = options;
    this.#folder = join(options.dataDir, 'plugins_registry');
  }

  /** Returns undefined if the driver has not registered here. */
  socketOf(driver: string): string | undefined {
    return [...this.#drivers.values()].find(({ name }) => name === driver)?.socket;
  }

  async start(): Promise<void> {
    const { clock, log } = this.#options;
    await mkdir(this.#folder, { recursive: true });
    const options = { clock, log, periodMs: lookMs, what: 'register CSI drivers' };
    const rounds = repeat(options, () => this.#look());
    this.#rounds = rounds;
    this.#watcher = watch(this.#folder, () => void rounds.now());
    this.#watcher.on('error', () => {}); // the regular checks are enough
    void rounds.now();
  }

  async stop(): Promise<void> {
    this.#watcher?.close();
    await this.#rounds?.stop();
  }

  async #look(): Promise<void> {
    const names = (await readdir(this.#folder)).filter((name) => name.endsWith('.sock'));
    const gone = [...this.#drivers.keys()].filter((name) => !names.includes(name));
    for (const name of gone) this.#drivers.delete(name);
    const fresh = names.filter((name) => !this.#drivers.has(name));
    if (this.#options.node() === undefined || (gone.length === 0 && fresh.length === 0)) return;
    for (const name of fresh) await this.#register(name);
    await this.#publish();
  }

  async #register(name: string): Promise<void> {
    const { log } = this.#options;
    const path = join(this.#folder, name);
    try {
      const plugin = await csiCall(path, '/pluginregistration.Registration/GetInfo', {});
      if (plugin.type !== pluginType) return;
      const info = await csiCall(plugin.endpoint, '/csi.v1.Node/NodeGetInfo', {});
      this.#drivers.set(name, { name: plugin.name, socket: plugin.endpoint, info });
      await this.#publish();
      const status = { pluginRegistered: true, error: '' };
      await csiCall(path, '/pluginregistration.Registration/NotifyRegistrationStatus', status);
      log.info({ driver: plugin.name }, 'registered a CSI driver');
    } catch (error) {
      this.#drivers.delete(name);
      log.info({ socket: name, error: messageOf(error) }, 'could not register a CSI driver; trying again');
    }
  }

  async #publish(): Promise<void> {
    const { client, nodeName, node } = this.#options;
    const all = [...this.#drivers.values()];
    const ids = Object.fromEntries(all.map(({ name, info }) => [name, info.nodeId]));
    const labels = Object.assign({}, ...all.map(({ info }) => info.accessibleTopology?.segments ?? {})) as object;
    const annotations = { [nodeIdAnnotation]: all.length > 0 ? JSON.stringify(ids) : null };
    await client.resource(nodes).patch(nodeName, 'merge', { metadata: { annotations, labels } });
    const spec = { drivers: all.map(csiNodeDriver) };
    const resource = client.resource(csiNodes);
    try {
      await resource.update({ ...(await resource.get(nodeName)), spec });
    } catch (error) {
      if (!isNotFound(error)) throw error;
      const owner = { apiVersion: 'v1', kind: 'Node', name: nodeName, uid: node()?.metadata?.uid ?? '' };
      const made: CSINode = { metadata: { name: nodeName, ownerReferences: [owner] }, spec };
      await resource.create(made);
    }
  }
}
