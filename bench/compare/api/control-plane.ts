import { mkdtempSync } from 'node:fs';
import { join } from 'node:path';
import { type KubeApiserver, startKubeApiserver } from '../../../testing/api-server-process.ts';
import { findPeer } from '../../../testing/peers.ts';
import { cpuSeconds, residentBytes } from '../../load/process-usage.ts';
import { type StoreKind, StoreProcesses } from '../../targets/store-processes.ts';

export function realProgram(...names: readonly string[]): string {
  const path = names.map((name) => findPeer(name)).find((each) => each !== undefined);
  if (path === undefined) throw new Error(`there is no ${names[0]} to compare with. Install it with: npm run peers`);
  return path;
}

export const realEtcd = (): string => realProgram('etcd-3.7', 'etcd-3.6', 'etcd');

/** API servers and store members, one process each: either all Kuorum's, or the real kube-apiserver and etcd. */
export class ControlPlane {
  readonly store: StoreProcesses;
  readonly servers: KubeApiserver[] = [];

  private constructor(store: StoreProcesses) {
    this.store = store;
  }

  /** Starts an empty store and one API server, calls `use`, and stops them. */
  static async with<T>(kind: StoreKind, members: number, use: (plane: ControlPlane) => Promise<T>): Promise<T> {
    const plane = new ControlPlane(
      await StoreProcesses.start(kind, members, kind === 'etcd' ? { etcd: realEtcd() } : {}),
    );
    try {
      await plane.addServer();
      return await use(plane);
    } finally {
      await plane.removeServers(0);
      await plane.store.stop();
    }
  }

  get kubeconfig(): string {
    return this.servers[0]!.kubeconfig;
  }

  async addServer(): Promise<KubeApiserver> {
    const { store } = this;
    const leader = await store.healthy();
    const server = await startKubeApiserver({
      program: store.kind === 'kuorum' ? 'kuorum' : realProgram('kube-apiserver'),
      folder: mkdtempSync(join(store.folder, 'apiserver-')),
      // list the leader first, because our API server prefers the first URL
      etcdServers: [...new Set([leader, ...store.members])].map(({ clientUrl }) => clientUrl),
    });
    this.servers.push(server);
    return server;
  }

  async removeServers(kept: number): Promise<void> {
    await Promise.all(this.servers.splice(kept).map((server) => server.stop()));
  }

  /** Returns the CPU time of the store and the API servers since their start. */
  cpuSeconds(): number {
    return this.#pids().reduce((sum, pid) => sum + cpuSeconds(pid), 0);
  }

  residentMB(): number {
    return this.#pids().reduce((sum, pid) => sum + residentBytes(pid), 0) / 1e6;
  }

  #pids(): number[] {
    return [...this.store.members.map(({ process }) => process.pid!), ...this.servers.map(({ pid }) => pid)];
  }
}
