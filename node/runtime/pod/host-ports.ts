import { createSocket, type RemoteInfo, type Socket as DatagramSocket } from 'node:dgram';
import { once } from 'node:events';
import { createConnection, createServer, isIPv6, type Server, type Socket } from 'node:net';
import { networkInterfaces } from 'node:os';
import { FlowTable } from '../../../base/net/flow-table.ts';
import { joinSockets, relayOptions } from '../../../base/net/join-sockets.ts';
import { protocolNumber, type PortMapping } from '../../cri/types.ts';
import { NetworkDialer } from './network-dialer.ts';

type Dial = (port: number, host: string) => Promise<Socket>;

async function dialDirectly(port: number, host: string): Promise<Socket> {
  const socket = createConnection({ port, host, ...relayOptions });
  await once(socket, 'connect');
  return socket;
}

type Closing = () => void;

/** the idle timeout of UDP flows, which have no explicit end */
const idleMs = 60_000;
/** the maximum number of UDP flows for one port */
const flowsMax = 1_000;

/** A node address to listen on, and the pod address to forward to. Both have the same IP family if possible. */
interface Route {
  readonly host: string;
  readonly podIp: string;
}

const anyAddressFor = (podIp: string): string => (isIPv6(podIp) ? '::' : '0.0.0.0'); // each family has its own socket

/**
 * Returns the node's addresses in the IP family of `podIp`; each gets a UDP socket. A single wildcard socket could
 * reply from another address than the client used, and clients drop such replies.
 */
const eachAddressFor = (podIp: string): string[] =>
  Object.values(networkInterfaces())
    .flatMap((addresses = []) => addresses)
    .flatMap(({ address, scopeid }) => (isIPv6(address) === isIPv6(podIp) && !scopeid ? address : []));

/** A port without `hostIp` listens on all of the node's addresses, in each IP family that the pod has. */
function routesOf({ hostIp, protocol }: PortMapping, podIps: readonly string[]): Route[] {
  const hostsFor = (podIp: string): string[] =>
    protocol === protocolNumber['UDP'] ? [...new Set(eachAddressFor(podIp))] : [anyAddressFor(podIp)];
  const asked = podIps.filter((podIp) => !hostIp || hostIp === anyAddressFor(podIp));
  if (!hostIp || asked.length > 0) return asked.flatMap((podIp) => hostsFor(podIp).map((host) => ({ host, podIp })));
  const podIp = podIps.find((each) => isIPv6(each) === isIPv6(hostIp)) ?? podIps[0];
  return podIp === undefined ? [] : [{ host: hostIp, podIp }];
}

const datagramType = (ip: string): 'udp4' | 'udp6' => (isIPv6(ip) ? 'udp6' : 'udp4');

async function openTcp({ hostPort, containerPort }: PortMapping, { host, podIp }: Route, dial: Dial): Promise<Closing> {
  const sockets = new Set<Socket>();
  const server: Server = createServer({ ...relayOptions, pauseOnConnect: true }, (client) => {
    sockets.add(client);
    client.once('close', () => sockets.delete(client)).on('error', () => client.destroy());
    dial(containerPort, podIp).then(
      (pod) => joinSockets(client, pod),
      () => client.resetAndDestroy(),
    );
  });
  server.listen({ port: hostPort, host, ipv6Only: isIPv6(podIp) });
  await once(server, 'listening');
  return () => {
    server.close();
    for (const socket of sockets) socket.destroy();
  };
}

/** Forwards UDP with one socket for each client, so that replies return to that client. */
async function openUdp({ hostPort, containerPort }: PortMapping, { host, podIp }: Route): Promise<Closing> {
  const server = createSocket({ type: datagramType(host), ipv6Only: isIPv6(host) && isIPv6(podIp) });
  const flows = new FlowTable<DatagramSocket>({ flowsMax, idleMs });
  const begin = (client: string, { address, port }: RemoteInfo): DatagramSocket => {
    const pod = flows.add(client, createSocket(datagramType(podIp)));
    pod.on('error', () => flows.end(client, pod));
    pod.on('message', (answer) => {
      flows.use(client);
      if (port !== 0) server.send(answer, port, address); // a send to port 0 throws
    });
    return pod;
  };
  server.on('message', (message, from) => {
    const client = `${from.address} ${from.port}`;
    const pod = flows.use(client) ?? begin(client, from);
    pod.send(message, containerPort, podIp);
  });
  server.bind(hostPort, host);
  await once(server, 'listening').catch((error: unknown) => {
    server.close(); // a failed bind leaves a UDP socket open
    throw error;
  });
  server.on('error', () => {});
  return () => {
    server.close();
    flows.endAll();
  };
}

/**
 * Serves the `hostPort`s of pods. This process forwards their traffic itself, so it needs no firewall rules on the
 * machine.
 */
export class HostPorts {
  readonly #folder: string;
  readonly #network: string | undefined;
  readonly #open = new Map<string, Closing[]>();
  #dialer: Promise<NetworkDialer> | undefined;

  /** `network` is the network namespace from which the pods are reachable; undefined if it is this process' own. */
  constructor(folder: string, network: string | undefined) {
    this.#folder = folder;
    this.#network = network;
  }

  /** Opens all of a pod's host ports. If one cannot be opened (it may be in use), closes the others and throws. */
  async open(podId: string, podIps: readonly string[], mappings: readonly PortMapping[]): Promise<void> {
    const closings: Closing[] = [];
    this.#open.set(podId, closings);
    for (const mapping of mappings) {
      if (!mapping.hostPort) continue;
      try {
        for (const route of routesOf(mapping, podIps)) closings.push(await this.#openOne(mapping, route));
      } catch (error) {
        this.close(podId);
        throw new Error(`cannot open host port ${mapping.hostPort}: ${(error as Error).message}`, { cause: error });
      }
    }
  }

  close(podId: string): void {
    for (const close of this.#open.get(podId) ?? []) close();
    this.#open.delete(podId);
  }

  async closeAll(): Promise<void> {
    for (const podId of this.#open.keys()) this.close(podId);
    await (await this.#dialer?.catch(() => undefined))?.close();
  }

  #openOne(mapping: PortMapping, route: Route): Promise<Closing> {
    const isSameNetwork = this.#network === undefined;
    if (mapping.protocol === protocolNumber['TCP']) {
      return openTcp(mapping, route, isSameNetwork ? dialDirectly : (port, host) => this.#dialThere(port, host));
    }
    if (mapping.protocol === protocolNumber['UDP'] && isSameNetwork) return openUdp(mapping, route);
    const name = Object.keys(protocolNumber).find((key) => protocolNumber[key] === mapping.protocol);
    throw new Error(`${name} host ports are not supported on this node`);
  }

  async #dialThere(port: number, host: string): Promise<Socket> {
    if (this.#dialer === undefined) {
      const forget = (): void => (this.#dialer = undefined);
      this.#dialer = NetworkDialer.start(this.#folder, this.#network ?? '', forget);
      this.#dialer.catch(forget);
    }
    return (await this.#dialer).dial(port, host);
  }
}
