import { mkdir, rm } from 'node:fs/promises';
import { hostname as machineName } from 'node:os';
import { join } from 'node:path';
import type { Clock } from '../../../base/clock.ts';
import type { Log } from '../../../base/log.ts';
import { GrpcError, grpcCode } from '../../../wire/grpc/server.ts';
import { addressesOf, type SandboxFacts } from '../../cri/messages.ts';
import { namespaceMode, sandboxState, type PodSandboxConfig } from '../../cri/types.ts';
import type { PodFiles } from '../bundle/container-mounts.ts';
import type { Cgroups } from '../oci/cgroups.ts';
import type { OciCommands } from '../oci/oci-runtime.ts';
import { newId, recordOf } from '../../cri/record-ids.ts';
import { makeTraversable } from '../make-traversable.ts';
import { loadRecords, saveRecord } from '../record-file.ts';
import type { HostPorts } from './host-ports.ts';
import { podFilesIn, removeSharedMemory, writePodFiles } from './pod-files.ts';
import { hasNamespaces, makeNamespaces, removeNamespaces } from './pod-namespaces.ts';
import type { PodNamespace } from './user-namespace.ts';
import type { PodNetwork } from './pod-network.ts';
import { hasIds, howToGetIds, type ExistingIds } from './pod-users.ts';
import { inUserNamespace, podIdsOf, type PodIds } from '../bundle/pod-ids.ts';
import { isReaperThere, startReaper } from './start-reaper.ts';

export interface SandboxRecord extends SandboxFacts {
  state: number;
  /** '' after the address was released */
  ip: string;
  readonly hostname: string;
  /** the Linux namespaces that the pod has to itself. It shares the others with the machine */
  readonly own: readonly PodNamespace[];
  /** undefined if the pod has no user namespace of its own */
  readonly ids?: PodIds;
  /** the parent cgroup of the pod's containers */
  readonly cgroup: string;
  /** the PID of the pod's init process, if the pod's containers share a PID namespace */
  readonly reaperPid?: number;
}

export interface SandboxesOptions {
  readonly folder: string;
  readonly network: PodNetwork;
  readonly hostPorts: HostPorts;
  readonly cgroups: Cgroups;
  readonly commands: OciCommands;
  /** the UIDs and GIDs that exist in the runtime's user namespace; each pod's user namespace maps to a subrange */
  readonly users: ExistingIds;
  readonly clock: Clock;
  readonly log: Log;
}

/** The handler names that RuntimeClasses commonly use. All of them select this machine's OCI runtime. */
export const runtimeHandlers = ['', 'runc', 'crun'];
const ownCgroup = '/kuorum';
const cgroupOf = (id: string, { linux }: PodSandboxConfig): string => linux?.cgroupParent || `${ownCgroup}/${id}`;

function ownNamespaces(config: PodSandboxConfig): PodNamespace[] {
  const options = config.linux?.securityContext?.namespaceOptions;
  const hasNetwork = options?.network !== namespaceMode.node;
  return [
    ...(hasNetwork ? (['network'] as const) : []),
    ...(options?.ipc === namespaceMode.node ? [] : (['ipc'] as const)),
  ];
}

/** The sandboxes of a runtime. Each has a pod's namespaces, the files that its containers share, and its address. */
export class Sandboxes {
  readonly records = new Map<string, SandboxRecord>();
  readonly #options: SandboxesOptions;

  private constructor(options: SandboxesOptions) {
    this.#options = options;
  }

  /**
   * Loads the sandboxes that an earlier runtime process has created. If the machine has rebooted, their namespaces are
   * gone, so they are marked as not ready.
   */
  static async open(options: SandboxesOptions): Promise<Sandboxes> {
    await makeTraversable(options.folder);
    const sandboxes = new Sandboxes(options);
    const { records, unfinished } = await loadRecords(options.folder);
    for (const id of unfinished) await sandboxes.#clear(id, []);
    for (const record of records as SandboxRecord[]) {
      sandboxes.records.set(record.id, record);
      if (record.state === sandboxState.ready) await sandboxes.#checkAlive(record);
    }
    return sandboxes;
  }

  get(id: string): SandboxRecord {
    return recordOf('sandbox', this.records, id);
  }

  async run(config: PodSandboxConfig, runtimeHandler: string): Promise<SandboxRecord> {
    if (!runtimeHandlers.includes(runtimeHandler)) {
      throw new GrpcError(grpcCode.invalidArgument, `no runtime for "${runtimeHandler}" is configured`);
    }
    const own = ownNamespaces(config);
    const ids = podIdsOf(config.linux?.securityContext?.namespaceOptions);
    if (ids !== undefined && !hasIds(this.#options.users, ids)) {
      const why = `this user has no ids from ${ids.first} to ${ids.first + ids.count - 1} for the pod`;
      throw new GrpcError(grpcCode.invalidArgument, `${why}: ${howToGetIds(this.#options.users)}`);
    }
    const id = newId();
    const folder = join(this.#options.folder, id);
    await mkdir(folder, { mode: 0o711 });
    let ips: readonly string[] = [];
    try {
      const record = { ...(await this.#make(id, config, own, ids)), runtimeHandler };
      ips = addressesOf(record);
      if (ips.length > 0) await this.#options.hostPorts.open(id, ips, config.portMappings ?? []);
      await saveRecord(folder, record);
      this.records.set(id, record);
      return record;
    } catch (error) {
      await this.#clear(id, ips);
      await this.#options.cgroups.removeEmpty(`${cgroupOf(id, config)}/${id}`);
      await this.#removeCgroup(cgroupOf(id, config));
      throw error;
    }
  }

  /** Stops a sandbox whose containers have ended. Resolves with false if it was stopped already. */
  async stop(record: SandboxRecord): Promise<boolean> {
    if (record.state !== sandboxState.ready) return false;
    await this.#releaseNamespaces(record.id, addressesOf(record));
    record.state = sandboxState.notReady;
    record.ip = '';
    // a failed save is harmless: the next runtime process finds the namespaces gone, and stops the sandbox again
    await saveRecord(join(this.#options.folder, record.id), record).catch((error: unknown) => {
      this.#options.log.error({ err: error, sandbox: record.id }, 'cannot save the state of a stopped sandbox');
    });
    return true;
  }

  async remove(record: SandboxRecord): Promise<void> {
    await this.#clear(record.id, addressesOf(record));
    await this.#options.cgroups.removeEmpty(`${record.cgroup}/${record.id}`);
    await this.#removeCgroup(record.cgroup);
    this.records.delete(record.id);
  }

  /**
   * Returns the namespace paths for a container's configuration.
   * A pod on the host's network uses the node's network namespace.
   */
  namespacesOf({ id, own, ids, reaperPid }: SandboxRecord): Partial<Record<PodNamespace | 'pid' | 'user', string>> {
    const folder = this.#namespaces(id);
    return {
      network: this.#options.network.namespace,
      ...Object.fromEntries(own.map((name) => [name, join(folder, name)])),
      ...(ids !== undefined && { user: join(folder, 'user') }),
      ...(reaperPid !== undefined && { pid: `/proc/${reaperPid}/ns/pid` }),
    };
  }

  filesOf({ id, own }: SandboxRecord): PodFiles {
    return podFilesIn(join(this.#options.folder, id), own.includes('ipc'));
  }

  /** A sandbox that lost its namespaces or its init process is not ready: the kubelet then makes another one. */
  async #checkAlive(record: SandboxRecord): Promise<void> {
    const { id, own, reaperPid } = record;
    const isAlive =
      (await hasNamespaces(this.#namespaces(id), own)) && (reaperPid === undefined || (await isReaperThere(reaperPid)));
    if (!isAlive) await this.stop(record);
    else if (record.ip !== '') await this.#openPortsAgain(record);
  }

  async #openPortsAgain(record: SandboxRecord): Promise<void> {
    const { hostPorts, log } = this.#options;
    const { id, config } = record;
    await hostPorts.open(id, addressesOf(record), config.portMappings ?? []).catch((error: unknown) => {
      log.error({ err: error, pod: config.metadata.name }, 'cannot reopen the host ports of a running pod');
    });
  }

  #namespaces(id: string): string {
    return join(this.#options.folder, id, 'namespaces');
  }

  async #make(
    id: string,
    config: PodSandboxConfig,
    own: readonly PodNamespace[],
    ids: PodIds | undefined,
  ): Promise<SandboxRecord> {
    const { network, clock, commands, cgroups } = this.#options;
    const folder = join(this.#options.folder, id);
    const hostname = own.includes('network') ? config.hostname || id.slice(0, 12) : machineName();
    const sysctls = { ...(own.includes('network') && network.podSysctls), ...config.linux?.sysctls };
    await makeNamespaces(this.#namespaces(id), { own, sysctls, ids });
    await writePodFiles(folder, { hostname, dnsConfig: config.dnsConfig, ownIpc: own.includes('ipc') });
    const cgroup = cgroupOf(id, config);
    const sharesProcesses = config.linux?.securityContext?.namespaceOptions?.pid === namespaceMode.pod;
    const users = ids && inUserNamespace(join(this.#namespaces(id), 'user'), ids);
    const reaperPid = sharesProcesses
      ? await startReaper(commands, cgroups, { id, folder, cgroup, ...(users && { users }) })
      : undefined;
    const ips = own.includes('network')
      ? await network.connect(id, join(this.#namespaces(id), 'network')).catch((error: unknown) => {
          throw new Error(`failed to setup network for sandbox: ${(error as Error).message}`, { cause: error });
        })
      : [];
    return {
      id,
      config,
      runtimeHandler: '',
      createdAtMs: clock.nowMs(),
      state: sandboxState.ready,
      ip: ips[0] ?? '',
      ...(ips.length > 1 && { additionalIps: ips.slice(1) }),
      hostname,
      own,
      ...(ids !== undefined && { ids }),
      cgroup,
      ...(reaperPid !== undefined && { reaperPid }),
    };
  }

  async #removeCgroup(cgroup: string): Promise<void> {
    await this.#options.cgroups.removeEmpty(cgroup);
    if (cgroup.startsWith(`${ownCgroup}/`)) await this.#options.cgroups.removeEmpty(ownCgroup);
  }

  async #releaseNamespaces(id: string, ips: readonly string[]): Promise<void> {
    await this.#options.commands.remove(id);
    this.#options.hostPorts.close(id);
    await this.#options.network.disconnect(id, ips);
    await removeNamespaces(this.#namespaces(id));
    await removeSharedMemory(join(this.#options.folder, id));
    this.#options.network.release(ips);
  }

  async #clear(id: string, ips: readonly string[]): Promise<void> {
    await this.#releaseNamespaces(id, ips);
    await rm(join(this.#options.folder, id), { recursive: true, force: true });
  }
}
