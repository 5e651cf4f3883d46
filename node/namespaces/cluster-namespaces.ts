import { execFileSync } from 'node:child_process';
import { existsSync, readFileSync, rmSync } from 'node:fs';
import { join, relative } from 'node:path';
import { makeFolderSync } from '../../base/files/make-folder.ts';
import { searchFolders } from '../../base/system/programs.ts';
import { removeCgroups } from './cgroup-scripts.ts';
import { InitProcess } from './init-process.ts';
import { clusterCgroup } from './left-cgroups.ts';
import { launchers, machineEntries, type Launcher } from './launchers.ts';
import { mountsIn, mountsToProtect, withTopFolders } from './machine-mounts.ts';
import { prepareMissingFolders } from './missing-folders.ts';
import { nodeInitScript, nodeScript, ownFolders } from './node-script.ts';
import { outerScript } from './outer-script.ts';
import { childOf } from './process-ids.ts';

export interface ClusterNamespacesOptions {
  /** the folder for the files of the namespaces' init processes */
  readonly folder: string;
  /** the nodes shut down when this file is deleted */
  readonly stateFile: string;
  /** folders in which nodes may write */
  readonly writable: readonly string[];
  /** folders that nodes must see, such as this program's folder */
  readonly visible: readonly string[];
  /** the addresses at which nodes and pods reach the API servers and nameservers. Nodes use the first one */
  readonly apiAddresses: readonly string[];
  /** the nodes shut down after this many seconds, even if this process is killed first */
  readonly secondsMax?: number;
}

export interface NodeOptions {
  readonly name: string;
  /** the folder that holds the node's private /var/lib/kubelet, /tmp and so on; see `ownFolders` */
  readonly files: string;
  /** the node's addresses, one for each IP family */
  readonly addresses: readonly string[];
  /** one CIDR per IP family, separated by a comma */
  readonly podCidr: string;
  /** the part of `podCidr` for simulated pods */
  readonly simulatedPodCidr: string;
  /** a loopback IP range through which the host, the node and its pods reach Services */
  readonly machineRange?: string;
  /** further folders of this machine that this node must see */
  readonly visible?: readonly string[];
  /** the MTU of the node's link and of its pods; default 1500 */
  readonly mtu?: number | undefined;
}

const outerName = 'outer';
const logLinesMax = 3;
/**
 * Pending starts of outer namespaces, keyed by the folder of their init process. Nodes that start at the same time wait
 * for the same promise.
 */
const beginning = new Map<string, Promise<InitProcess>>();

/**
 * The Linux namespaces of a cluster's real nodes: one outer set, and nested in it one set for each node. They need no
 * supervisor: each set exists until its init process exits.
 */
export class ClusterNamespaces {
  readonly #options: ClusterNamespacesOptions;

  constructor(options: ClusterNamespacesOptions) {
    this.#options = options;
  }

  /** Creates the node's namespaces and the outer ones that contain them, unless they exist. */
  async ensureNode(node: NodeOptions): Promise<InitProcess> {
    const init = this.initOf(node.name);
    if (init.pid !== undefined) return init;
    const outer = await this.#ensureOuter();
    const { writable, visible, apiAddresses } = this.#options;
    const { folder } = init;
    // keep the folders in PATH visible too, because NixOS has its programs below /run
    const kept = [...writable, ...visible, ...(node.visible ?? []), ...searchFolders().filter(existsSync)];
    const namespaces = { ...node, cgroup: this.cgroup, folder, kept, nameserver: apiAddresses[0] ?? '' };
    makeFolderSync(node.files);
    init.prepare(nodeInitScript(namespaces));
    try {
      const watcher = (await outer.run(node.name, nodeScript(namespaces))) ?? 0;
      await init.begun({ watcher, pid: () => childOf(watcher, 1) });
    } catch (error) {
      const detail = this.#logEnd() || (error as Error).message;
      throw new Error(`the namespaces of ${node.name} could not be made: ${detail}`, { cause: error });
    }
    return init;
  }

  /** Starts a script in the outer namespaces, unless it is running. Resolves with its PID as this process sees it. */
  async ensureService(name: string, program: string): Promise<number | undefined> {
    const outer = await this.#ensureOuter();
    return outer.runningOf(name) ?? outer.run(name, program);
  }

  initOf(name: string): InitProcess {
    return new InitProcess(join(this.#options.folder, name));
  }

  /** The init process of the outer namespaces, which contain those of all nodes. */
  get outer(): InitProcess {
    return this.initOf(outerName);
  }

  /** Ends all nodes with all their processes. */
  async end(): Promise<void> {
    await this.outer.kill();
    if (process.getuid?.() === 0) execFileSync('sh', ['-c', `${removeCgroups(this.cgroup)} || :`]);
  }

  #ensureOuter(): Promise<InitProcess> {
    const { outer } = this;
    const begun = beginning.get(outer.folder);
    if (begun !== undefined) return begun;
    if (outer.pid !== undefined) return Promise.resolve(outer);
    const beginsNow = this.#beginOuter(outer).finally(() => beginning.delete(outer.folder));
    beginning.set(outer.folder, beginsNow);
    return beginsNow;
  }

  async #beginOuter(outer: InitProcess): Promise<InitProcess> {
    const refusals = new Map<string, string>();
    for (const launcher of launchers(process.getuid?.() === 0)) {
      rmSync(this.#logFile, { force: true });
      outer.prepare(() => this.#outerScript(outer.folder, launcher));
      try {
        await outer.begun(await launcher.launch(outer.folder, this.#logFile));
        return outer;
      } catch (error) {
        refusals.set(launcher.name, this.#logEnd() || (error as Error).message);
      }
    }
    const reasons = [...refusals].map(([name, reason]) => `${name}: ${reason}`);
    throw new Error(`the nodes' namespaces could not be made: ${reasons.join('; ')}`);
  }

  #outerScript(folder: string, { mountsEach }: Launcher): string {
    const { stateFile, writable, apiAddresses, secondsMax } = this.#options;
    const mounts = mountsIn(readFileSync('/proc/self/mountinfo', 'utf8'));
    const top = machineEntries().flatMap(({ name, isFolder }) => (isFolder === true ? [name] : []));
    return outerScript({
      folder,
      stateFile: relative(folder, stateFile),
      cgroup: this.cgroup,
      writable,
      apiAddresses,
      secondsMax,
      addMissing: prepareMissingFolders(Object.keys(ownFolders), mounts, folder),
      toProtect: mountsToProtect(mountsEach ? withTopFolders(mounts, top) : mounts),
    });
  }

  /** The name of the cluster's cgroups. */
  get cgroup(): string {
    return clusterCgroup(this.#options.folder);
  }

  get #logFile(): string {
    return join(this.#options.folder, 'log');
  }

  /**
   * Returns the last few lines of the log.
   * The last line alone is not enough, because programs such as mount print the cause of an error earlier.
   */
  #logEnd(): string {
    const lines = existsSync(this.#logFile) ? readFileSync(this.#logFile, 'utf8').split('\n') : [];
    const relevant = lines.map((line) => line.trim()).filter((line) => line !== '' && !line.startsWith('dmesg(1)'));
    return relevant.slice(-logLinesMax).join(' ');
  }
}
