/** The request handlers of the link process. Other machines call them over TLS; local commands use a Unix socket. */
import { createServer, type Socket } from 'node:net';
import { joinSockets } from '../../base/net/join-sockets.ts';
import { listenUnix, socketIn } from '../../base/net/unix-socket.ts';
import { UserError } from '../../base/user-error.ts';
import { serveConnect } from '../../node/router/connect-server.ts';
import { DialError, dial } from '../../node/router/dial.ts';
import { linkName, ownMachine, type Machine } from '../state/config/machine-table.ts';
import type { Layout } from '../state/layout/layout.ts';
import { loopbacksFor } from '../state/layout/loopbacks.ts';
import type { Part } from '../processes/lifecycle/process-life.ts';
import { isAddresses } from '../link/addresses.ts';
import type { OpeningMessage, Request } from '../link/link.ts';
import { answerCall, readMessage } from '../link/messages.ts';
import { handshakeTimeoutMs } from '../link/port.ts';
import { checked, isKey } from '../link/shapes.ts';
import { servePool } from '../link/stream-pool.ts';
import { portOwner } from '../processes/port-owner.ts';
import { isKnownToBe, stateOf } from '../processes/processes.ts';
import { runtimeOf } from '../processes/runtime/choose-runtime.ts';
import { ownReport } from '../members/status/machine-report.ts';
import { admit, offer, probe, type Host } from './admission.ts';
import { connectTo, mirroredOf } from './mirror.ts';
import type { PodLink } from './pod-link.ts';
import { type ImageFetcher, offeredArchives, sendArchive } from './shared-images.ts';
import { describeRemoval, removeMachine } from './remove-machine.ts';
import { signForWorker } from './worker-certificates.ts';

export type Service = (socket: Socket, from: Machine, opening: OpeningMessage) => void;

const simulatedSocket = ({ runDir }: Layout): string => socketIn(runDir, 'simulated');

/**
 * Returns the socket through which a node's pods are reached. If the node's kubelet is down, returns the socket of the
 * router that all nodes share, because the pods may still run.
 */
function socketOfNode(layout: Layout, name: string): string | undefined {
  const node = layout.nodes.find((each) => each.name === name);
  if (node === undefined) return undefined;
  if (runtimeOf(node)?.endpoint !== 'oci') return simulatedSocket(layout);
  return socketIn(layout.runDir, isKnownToBe(layout, name, 'running') ? name : 'nodes');
}

export function servicesOf(host: Host, images: ImageFetcher, pods: PodLink): Map<string, Service> {
  const { layout, link } = host;
  const call =
    (work: (from: Machine, opening: OpeningMessage) => unknown): Service =>
    (socket, from, opening) =>
      void answerCall(socket, () => work(from, opening));
  const mirror: Service = (socket, from) => {
    const connect = (name: unknown): Socket | undefined => {
      const own = ownMachine(link.table);
      const found = own && mirroredOf(layout(), own, from).find((each) => each.name === name);
      return found && connectTo(socketOfNode(layout(), found.name) ?? found.at);
    };
    void servePool(socket, connect, (error) => link.logFault(from, error));
  };
  return new Map(
    Object.entries<Service>({
      mirror,
      packets: (socket) => pods.receive(socket),
      images: call(() => offeredArchives(layout())),
      image: (socket, _, { id }) => sendArchive(layout(), socket, id),
      'fetch-images': call((from) => images.fetchFrom(from)),
      status: call(() => ownReport(layout())),
      learn: call((_, { addresses }) => link.learn(checked(isAddresses, addresses))),
      sign: call((from, opening) => signForWorker(layout(), from, opening)),
      probe: call((from, opening) => (from.replicas.length > 0 ? probe(host, opening) : undefined)),
      'plan-removal': call((_, { key }) => describeRemoval(host, checked(isKey, key))),
      remove: call((_, { key }) => removeMachine(host, checked(isKey, key))),
      // machines in the table may call these join steps too, because an interrupted join may already have added them
      offer: call(({ key }, opening) => offer(host, key, opening)),
      admit: call(({ key }, opening) => admit(host, key, opening)),
    }),
  );
}

/**
 * Serves a machine whose key is not in the table. It may call only `offer` and `admit`, the steps of a join.
 */
export function serveStranger(host: Host, socket: Socket, key: string, opening: OpeningMessage): void {
  const work = opening['service'] === 'offer' ? offer : opening['service'] === 'admit' ? admit : undefined;
  if (work === undefined) socket.destroy();
  else void answerCall(socket, () => work(host, key, opening));
}

/** Accepts connections from local commands and components, and routes each to a service on this or another machine. */
export async function serveCommands({ link, layout }: Host, serve: Service): Promise<Part> {
  const pass = async (socket: Socket): Promise<void> => {
    const { to, request } = (await readMessage(socket, handshakeTimeoutMs)) as { to: string; request: Request };
    const machine = link.table.machines.find(({ key }) => key === to);
    if (machine === undefined)
      throw new UserError('the machine that was asked has just left the cluster. Run the command again');
    if (to === link.table.own) serve(socket, machine, request);
    else joinSockets(socket, await link.open(machine, request));
  };
  const server = createServer({ allowHalfOpen: true }, (socket) => {
    socket.on('error', () => socket.destroy());
    pass(socket).catch((error: Error) => answerCall(socket, () => Promise.reject(error)));
  });
  const remove = await listenUnix(server, socketIn(layout().runDir, linkName));
  return { name: 'commands', stop: () => Promise.resolve(void (remove(), server.close())) };
}

/** Lets API servers on other machines reach the kubelets of this machine's simulated nodes, but no other port. */
export async function serveSimulatedNodes({ layout }: Host): Promise<Part> {
  const known = new Map<string, { pid: number | undefined; port: number }>();
  const server = await serveConnect({
    socket: simulatedSocket(layout()),
    dial: ({ host, port }) => {
      const node = layout().nodes.find(({ addresses }) => addresses.includes(host));
      if (node === undefined) throw new DialError(403, `the node simulates its pods: no process runs at ${host}`);
      const { pid } = stateOf(layout(), node.name);
      const last = known.get(node.name);
      const isKubelet =
        pid !== undefined && ((last?.pid === pid && last.port === port) || portOwner(port)?.pid === pid);
      if (!isKubelet) throw new DialError(502, `${node.name} is not running, or has no port ${port}`);
      known.set(node.name, { pid, port });
      return dial({ host: loopbacksFor(node.podCidr)[0] ?? '', port });
    },
  });
  return { name: 'simulated nodes', stop: () => server.stop() };
}
