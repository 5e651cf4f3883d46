import { createServer } from 'node:net';
import { isSameFile } from '../../base/files/same-file.ts';
import { UserError } from '../../base/user-error.ts';
import { hasOwnStore } from '../state/config/external-store.ts';
import { type Layout, type ReplicaPlace, allReplicas } from '../state/layout/layout.ts';
import { linkName } from '../state/config/machine-table.ts';
import { shellQuote } from '../../base/text/shell-quote.ts';
import { portOwner, type PortOwner } from './port-owner.ts';
import { runningComponents, stateOf } from './processes.ts';

/** Tries to listen. Resolves with the error's code, or undefined if the port is free. */
export function listenError(port: number, host = '127.0.0.1'): Promise<string | undefined> {
  return new Promise((resolve) => {
    const probe = createServer();
    probe.once('error', (error: NodeJS.ErrnoException) => resolve(error.code ?? error.message));
    probe.listen(port, host, () => probe.close(() => resolve(undefined)));
  });
}

export interface TakenPort {
  readonly port: number;
  /** what the port is for, such as `the Kubernetes API` */
  readonly purpose: string;
  /** undefined if unknown */
  readonly owner: PortOwner | undefined;
}

/** Returns the ports that other programs use, among those that our components still have to open. */
export async function takenPorts(layout: Layout): Promise<TakenPort[]> {
  const replicas = allReplicas(layout);
  const openerOf = (replica: ReplicaPlace): string => (layout.replicas.includes(replica) ? replica.name : linkName);
  const wanted: [string, string, number][] = [
    ['front', 'the Kubernetes API', layout.config.port],
    ...replicas.flatMap((r): [string, string, number][] => [[openerOf(r), `${r.name}'s API server`, r.apiPort]]),
    ...(hasOwnStore(layout.config) ? replicas : []).flatMap((r): [string, string, number][] => [
      [openerOf(r), `${r.name}'s etcd clients`, r.clientPort],
      [openerOf(r), `${r.name}'s etcd peers`, r.peerPort],
    ]),
  ];
  const taken: TakenPort[] = [];
  for (const [component, purpose, port] of wanted) {
    if (stateOf(layout, component).pid !== undefined) continue;
    const code = await listenError(port);
    if (code === undefined) continue;
    if (code !== 'EADDRINUSE') throw new UserError(`cannot listen on 127.0.0.1:${port} (${purpose}): ${code}`);
    taken.push({ port, purpose, owner: portOwner(port) });
  }
  return taken.sort((a, b) => a.port - b.port);
}

const ownerText = ({ pid, command, cluster }: PortOwner): string =>
  cluster === undefined
    ? `${command} (process ${pid})`
    : `another cluster, with \`kuorum down --data-dir ${shellQuote(cluster)}\``;

/** Returns a string such as `nginx (process 12), node (process 13)`, or '' if no owner is known. */
const ownersText = (taken: readonly TakenPort[]): string => {
  const texts = taken.flatMap(({ owner }) => (owner === undefined ? [] : [ownerText(owner)]));
  return [...new Set(texts)].join(', ');
};

export const takenText = (taken: readonly TakenPort[]): string =>
  `in use by another program: ${taken.map(({ port, purpose }) => `port ${port} (${purpose})`).join(', ')}`;

/** Returns advice for ports that are in use. `hasData` means that the cluster exists, so its ports are fixed. */
export function portAdvice(layout: Layout, taken: readonly TakenPort[], hasData: boolean): string {
  const owners = ownersText(taken);
  const stop = `top that program${owners === '' ? '' : `: ${owners}`}`;
  const { port } = layout.config;
  const last = Math.max(...allReplicas(layout).map(({ peerPort }) => peerPort));
  return hasData
    ? `This cluster already has data, so its ports (${port} to ${last}) cannot change: s${stop}`
    : `Choose another port (\`--port 0\` finds free ones), or s${stop}`;
}

/**
 * If this cluster is stopped and another one listens on its ports, returns the other's folder. A copy has the same
 * ports and keys, so clients would mistake it for this cluster.
 */
export function otherClusterOnPorts(layout: Layout): string | undefined {
  if (runningComponents(layout).length > 0) return undefined;
  for (const port of [layout.config.port, ...layout.replicas.map(({ apiPort }) => apiPort)]) {
    const cluster = portOwner(port)?.cluster;
    if (cluster !== undefined && !isSameFile(cluster, layout.dataDir)) return cluster;
  }
  return undefined;
}

export function refuseOtherCluster(layout: Layout): void {
  const other = otherClusterOnPorts(layout);
  if (other === undefined) return;
  throw new UserError(
    `the cluster in ${layout.dataDir} is stopped, and another cluster uses its ports. ` +
      `Stop that one with \`kuorum down --data-dir ${shellQuote(other)}\`, ` +
      `then start this one with \`kuorum up --data-dir ${shellQuote(layout.dataDir)}\``,
  );
}

/** Throws if another program uses a port that one of our components needs in order to start. */
export async function checkPortsFree(layout: Layout, hasData: boolean): Promise<void> {
  const taken = await takenPorts(layout);
  if (taken.length > 0) throw new UserError(`${takenText(taken)}. ${portAdvice(layout, taken, hasData)}`);
}
