import type { ObjectRequest } from './testkit/messages.ts';
import type { ClusterOptions, Manifest, ReplicatedCluster } from './types.ts';

/** The messages between the library and the child process that runs its cluster. */

/** The connection details of a cluster that is ready. */
export type Place = Pick<ReplicatedCluster, 'kubeconfig' | 'server'>;

/** Cluster options in which `dataDir` is always set. */
export interface HostOptions extends ClusterOptions {
  readonly dataDir: string;
  /** true if `dataDir` is deleted when the cluster ends */
  readonly isTemporary: boolean;
}

export interface HostCalls {
  create(options: HostOptions): Promise<Place>;
  apply(manifests: readonly Manifest[]): Promise<void>;
  /** get, list, patch, delete and observe: see testkit/messages.ts */
  objects(request: ObjectRequest): Promise<unknown>;
  /** Returns the snapshot's number. */
  takeSnapshot(): Promise<number>;
  restoreSnapshot(id: number): Promise<void>;
  saveSnapshot(id: number, file: string): Promise<void>;
  deleteSnapshot(id: number): Promise<void>;
  advanceClock(duration: string): Promise<void>;
  killLeader: ReplicatedCluster['killLeader'];
  pause: ReplicatedCluster['pause'];
  resume: ReplicatedCluster['resume'];
  partition: ReplicatedCluster['partition'];
  heal: ReplicatedCluster['heal'];
  start: ReplicatedCluster['start'];
  scale: ReplicatedCluster['scale'];
  /** Keeps `dataDir` after the cluster ends, even if `isTemporary` is set. */
  keepFolder(): Promise<void>;
}

export interface Request {
  readonly id: number;
  readonly call: keyof HostCalls;
  readonly args: readonly unknown[];
}

export interface Answer {
  readonly id: number;
  readonly value?: unknown;
  /** the error message, if the call failed */
  readonly error?: string;
  /** true for an expected failure, such as a user's mistake. Otherwise `error` includes the stack trace */
  readonly isUserError?: boolean;
  /** the code and reason of an API error. They are sent separately, because an Error loses its own fields in IPC */
  readonly refusal?: { readonly code: number; readonly reason: string };
}

/** A warning from the cluster's process. It arrives before the response to the request that caused it. */
export interface Warning {
  readonly warning: string;
}
