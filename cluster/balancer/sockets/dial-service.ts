import type { Socket } from 'node:net';
import { socketIn } from '../../../base/net/unix-socket.ts';
import { DialError, dialThrough } from '../../../node/router/dial.ts';
import { addressFor, type HostPort } from '../../../node/ports/plan-host-ports.ts';
import { type Layout, allReplicas } from '../../state/layout/layout.ts';
import { stateOf } from '../../processes/processes.ts';
import { latestLayout } from '../../state/layout/state.ts';
import { type ClusterNode, nodesOf } from './cluster-routes.ts';
import { FirstConnection, type NodeRoute } from './first-connection.ts';

/** The maximum number of nodes to try. */
const attemptsMax = 3;

/** Returns a predicate that is true for the replicas' ports, even while a replica is down. */
export function portReservation(first: Layout): (port: number) => boolean {
  const latest = latestLayout(first);
  return (port) =>
    allReplicas(latest()).some(({ apiPort, clientPort, peerPort }) => [apiPort, clientPort, peerPort].includes(port));
}

/** Connects to the address to which a host port forwards. With UDP, the socket carries framed datagrams. */
export type DialService = (to: HostPort['to'], protocol?: 'UDP') => Promise<Socket>;

/** Returns a function that connects to a Service's port through a running node, whose Service proxy chooses the pod. */
export function serviceDialer(first: Layout): DialService {
  const latest = latestLayout(first);
  const connections = new FirstConnection();
  return async (to, protocol) => {
    const layout = latest();
    const real = nodesOf(layout).filter(({ kind }) => kind === 'real');
    if (real.length === 0) throw new DialError(502, 'no node runs real containers');
    // if the target is a node's address, go through that node, because no other node can reach that address
    const owner = real.find(({ addresses }) => addresses.includes(to.host ?? ''));
    const nodes = owner === undefined ? real : [owner];
    const running = nodes.filter(({ name }) => stateOf(layout, name).state === 'running');
    const routeThrough = (node: ClusterNode, socket: string, absent: string): NodeRoute => ({
      node: node.name,
      dial: () => {
        const target = { host: to.host ?? addressFor({ to }, node.addresses) ?? '', port: to.port };
        return dialThrough(socketIn(layout.runDir, socket), target, absent, protocol === 'UDP' ? 'udp' : 'tcp');
      },
    });
    return connections.dial(
      `${to.host ?? ''} ${to.port}`,
      running.length > 0
        ? running.slice(0, attemptsMax).map((node) => routeThrough(node, node.name, `${node.name} is not running`))
        : // try the stopped nodes, because pods may still run while their kubelet is down
          nodes.slice(0, attemptsMax).map((node) => routeThrough(node, 'nodes', 'no node runs')),
    );
  };
}
