/// <reference lib="esnext.disposable" />
// The build joins this file, testkit/types.ts and shake-types.ts into the package's types, and drops the import below.
import type { ObjectHelpers } from './testkit/types.ts';

/** Options for `startCluster()`. */
export interface ClusterOptions {
  /** 1 (default), 3, 5 or 7. With three or more, the cluster survives the loss of a replica. */
  readonly replicas?: number;
  /** Number of nodes. The default is 1, or 0 if `controllers` is `false`. Without nodes, pods stay pending. */
  readonly nodes?: number;
  /**
   * `false` starts only the API server and its store, as envtest does: nothing creates pods for a Deployment, and
   * objects stay as you write them. Default: `true`.
   */
  readonly controllers?: boolean;
  /**
   * `true` runs replicas and nodes in separate processes, as `kuorum up` does. The default is one process, which starts
   * faster. A cluster with several replicas, real containers, `dataDir` or over 50 nodes always has separate processes.
   */
  readonly separateProcesses?: boolean;
  /**
   * `simulated` (default): pods run without containers. `oci`: real containers, on Linux.
   * Any other value is the socket of a CRI runtime.
   */
  readonly runtime?: string;
  /**
   * A new cluster starts with the objects in this file. The file can come from a snapshot's `save(file)`, `kuorum
   * snapshot save`, `kuorum backup` or etcd. Use at least as many nodes as the saved cluster had.
   * Default: an empty cluster.
   */
  readonly snapshot?: string;
  /**
   * Flags for Kubernetes' components, without `--`, for example
   * `{ 'kube-apiserver': { 'runtime-config': 'api/all=true' } }`.
   * `kuorum apiserver --help` lists those of the API server. Default: none.
   */
  readonly flags?: ComponentFlags;
  /** Keeps the cluster's data in this folder. By default it is in a temporary one, which `stop()` deletes. */
  readonly dataDir?: string;
}

export type Flags = Readonly<Record<string, string | number | boolean | readonly string[]>>;

export interface ComponentFlags {
  readonly 'kube-apiserver'?: Flags;
  /** `controllers`, `cluster-signing-duration`, `node-monitor-grace-period`, `node-monitor-period` */
  readonly 'kube-controller-manager'?: Flags;
  /** `scheduler-name`, or `config` with the path of a KubeSchedulerConfiguration */
  readonly 'kube-scheduler'?: Flags;
}

/** The path of a file or folder, or a Kubernetes object. */
export type Manifest = string | object;

export interface ClusterClock {
  /**
   * Moves the clock forward for CronJobs, deadlines and everything else that depends on the cluster's wall clock.
   * Nodes stay ready, and tokens and certificates stay valid. Your own program's clock does not change.
   * @param duration such as `90s`, `1h30m` or `720h`
   */
  advance(duration: string): Promise<void>;
}

/** The objects of a cluster at one moment. */
export interface Snapshot {
  /**
   * Writes the objects to a file, from which `startCluster({ snapshot: file })` can start a cluster.
   * The file is in etcd's snapshot format.
   */
  save(file: string): Promise<void>;
  /** Deletes the snapshot, which frees memory. Snapshots are also deleted when their cluster stops. */
  delete(): Promise<void>;
}

export interface RunningCluster extends ObjectHelpers {
  /** Path of a kubeconfig for the cluster's administrator. */
  readonly kubeconfig: string;
  /** Address of the Kubernetes API, such as `https://127.0.0.1:20100`. */
  readonly server: string;
  /** The cluster's folder. Its `logs` subfolder has a file for each process. */
  readonly dataDir: string;
  /**
   * Applies manifests: files, folders with `.yaml`, `.yml` and `.json` files, kustomization folders, and objects,
   * including those that `get` has returned. Namespaces and CustomResourceDefinitions are applied first. Resolves when
   * the API has accepted all of them, and rejects with an `ApiFailure` at the first one that it refuses.
   */
  apply(...manifests: readonly Manifest[]): Promise<void>;
  /** The cluster's clock. You can advance it only if the cluster runs in a single process. */
  readonly clock: ClusterClock;
  /**
   * Saves all objects of the cluster in memory, so that `restore()` can return to them. First waits until the nodes are
   * ready, each namespace has the ServiceAccount `default` and the ConfigMap `kube-root-ca.crt`, and nothing has
   * changed for 0.2 s. A cluster can have several snapshots; each takes as much memory as its objects.
   */
  snapshot(): Promise<Snapshot>;
  /**
   * Brings back the objects of a snapshot. Programs that watch see ordinary events: objects are deleted, changed, or
   * created again with their old `uid`. Resolves when the API shows the old state. The API refuses writes that are
   * based on the state before the restore, with 409 (Conflict). The clock and the files in volumes are not restored.
   * If it rejects, the cluster may be partly restored; call it again to finish.
   */
  restore(snapshot: Snapshot): Promise<void>;
  /**
   * Ends all processes of the cluster, and deletes its temporary folder. `keep` leaves the folder there, for example
   * after a failed test.
   */
  stop(options?: { readonly keep?: boolean }): Promise<void>;
  /** For `await using cluster = await startCluster()`. */
  [Symbol.asyncDispose](): Promise<void>;
}

/** The new size of a cluster. Omitted values stay unchanged. */
export interface ScaleOptions {
  /** 1, 3, 5 or 7 */
  readonly replicas?: number;
  readonly nodes?: number;
  /** How long disruption budgets may hold up the removal of a node. Default: 2 minutes. */
  readonly drainTimeoutMs?: number;
}

/** A cluster of several processes, to test how programs behave while one of them fails. */
export interface ReplicatedCluster extends RunningCluster {
  /** Kills the leader replica, as a power cut would. Resolves with its name, for `start()`. */
  killLeader(): Promise<string>;
  /** Freezes a component such as `replica-2`, by default the leader. Resolves with its name, for `resume()`. */
  pause(component?: string): Promise<string>;
  resume(component: string): Promise<void>;
  /**
   * Disconnects a replica's store member from the other members. The default is the leader, which makes the others
   * elect a new one. Needs at least three replicas. Resolves with the replica's name, for `heal()`.
   */
  partition(replica?: string): Promise<string>;
  /** Reconnects a replica to the others. */
  heal(replica: string): Promise<void>;
  /** Starts a component that was killed, and waits until it is ready. */
  start(component: string): Promise<void>;
  /**
   * Adds or removes replicas and nodes while the cluster keeps serving, like `kuorum scale`.
   * Nodes are drained before they leave. Also starts the components that were killed.
   * @example await cluster.scale({ replicas: 5, nodes: 4 });
   */
  scale(size: ScaleOptions): Promise<void>;
}

/** Starts a Kubernetes cluster on this machine, on free ports. Resolves when it is ready for use. */
export declare function startCluster(
  options?: ClusterOptions & { readonly replicas?: 1; readonly separateProcesses?: false },
): Promise<RunningCluster>;
export declare function startCluster(options: ClusterOptions): Promise<ReplicatedCluster>;
