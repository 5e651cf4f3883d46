import { createSocket, type RemoteInfo, type Socket as UdpSocket } from 'node:dgram';
import { connect, createServer, isIPv6 } from 'node:net';
import { networkInterfaces } from 'node:os';
import { isDeepStrictEqual } from 'node:util';
import type { Target } from '../../base/net/connect-target.ts';
import { FlowTable } from '../../base/net/flow-table.ts';
import { canonicalIp } from '../../base/net/ip-address.ts';
import { joinSockets, relayOptions } from '../../base/net/join-sockets.ts';
import type { Log } from '../../base/log.ts';
import { messageOf } from '../../base/message-of.ts';
import { runRulesProgram } from '../../base/system/run-rules-program.ts';
import { inKeyOrder } from '../../client/types.ts';
import { EndpointPicker } from './endpoint-picker.ts';
import { forwardedPorts, type ForwardedPort } from './forwarded-ports.ts';
import type { ServiceBackend, ServiceState } from './kernel-services.ts';
import type { Family } from './endpoint-places.ts';
import { isProxied } from './service-addresses.ts';

/** The routing protocol number (`proto` in `ip route`) that marks our routes. */
const routeProtocol = 77;
const connectionsMax = 4_000;
const flowsMax = 4_096;
const flowIdleMs = 60_000;
const listenRetryMs = 2000;

const keyOf = ({ protocol, host, port }: ForwardedPort): string => `${protocol} ${host} ${port}`;

/** Returns the `ip` command for a local route, which accepts traffic for an address that no interface has. */
const route = (verb: 'replace' | 'delete', host: string): string =>
  `route ${verb} local ${host}/${isIPv6(host) ? 128 : 32} dev lo proto ${routeProtocol}`;

/** Ensures that exactly these addresses have one of our routes, whichever process added the present ones. */
export async function routeExactly(hosts: ReadonlySet<string>): Promise<void> {
  const listed = await runRulesProgram('ip', `route show table all dev lo proto ${routeProtocol}`.split(' '));
  const present = new Set(listed.match(/(?<=^local )\S+/gm));
  const lines = [
    ...[...present].filter((host) => !hosts.has(host)).map((host) => route('delete', host)),
    ...[...hosts].filter((host) => !present.has(host)).map((host) => route('replace', host)),
  ];
  if (lines.length > 0) await runRulesProgram('ip', ['-force', '-batch', '-'], `${lines.join('\n')}\n`);
}

/**
 * Returns the addresses of this machine, the nodes and the API servers, which must not get a route. A route captures
 * all ports of an address. For an address of this machine, it also replaces the kernel's route, which is then lost.
 */
function machineAddresses(state: ServiceState): Set<string> {
  const api = state.services.find(
    ({ metadata }) => metadata?.namespace === 'default' && metadata.name === 'kubernetes',
  );
  const apiServers = (api === undefined ? [] : state.slicesOf(api)).flatMap(({ endpoints }) => endpoints ?? []);
  const all = [
    ...Object.values(networkInterfaces()).flatMap((own = []) => own.map(({ address }) => address)),
    ...(state.view.allNodeIps?.() ?? []),
    ...apiServers.flatMap(({ addresses }) => addresses),
  ];
  return new Set(all.map(canonicalIp));
}

interface Listener {
  /** resolves once the socket listens; if listening fails, resolves with the error */
  readonly settled: Promise<unknown>;
  wanted: ForwardedPort;
  /** ends UDP flows to endpoints that are gone */
  changed(): void;
  close(): void;
}

function listenTcp(first: ForwardedPort, picker: EndpointPicker, failed: (error: Error) => void): Listener {
  const server = createServer(relayOptions, (client) => {
    joinSockets(client, connect({ ...picker.pick(listener.wanted, client.remoteAddress), ...relayOptions }));
  });
  server.maxConnections = connectionsMax;
  server.on('error', failed);
  const settled = new Promise((resolve) => server.once('listening', resolve).once('error', resolve));
  server.listen({ host: first.host, port: first.port, ipv6Only: isIPv6(first.host) });
  const listener: Listener = {
    settled,
    wanted: first,
    changed: () => {},
    // existing connections stay open, as they do when an nftables or iptables rule is removed
    close: () => server.close(),
  };
  return listener;
}

interface Flow {
  readonly socket: UdpSocket;
  readonly target: Target;
  close(): void;
}

function listenUdp(first: ForwardedPort, picker: EndpointPicker, failed: (error: Error) => void): Listener {
  const type = isIPv6(first.host) ? 'udp6' : 'udp4';
  const flows = new FlowTable<Flow>({ flowsMax, idleMs: flowIdleMs });
  const server = createSocket({ type, ipv6Only: type === 'udp6' });
  const begin = (client: string, { address, port }: RemoteInfo): Flow => {
    const socket = createSocket(type);
    const flow = flows.add(client, {
      socket,
      target: picker.pick(listener.wanted, address),
      close: () => socket.close(),
    });
    socket.on('message', (answer) => {
      flows.use(client);
      if (port !== 0) server.send(answer, port, address); // a send to port 0 throws
    });
    socket.on('error', () => flows.end(client, flow));
    return flow;
  };
  server.on('message', (message, from) => {
    const client = `${from.address} ${from.port}`;
    const flow = flows.use(client) ?? begin(client, from);
    flow.socket.send(message, flow.target.port, flow.target.host);
  });
  server.on('error', failed);
  const settled = new Promise((resolve) => server.once('listening', resolve).once('error', resolve));
  server.bind(first.port, first.host);
  const listener: Listener = {
    settled,
    wanted: first,
    changed: () => {
      const isThere = ({ target }: Flow): boolean =>
        listener.wanted.targets.some(({ host, port }) => host === target.host && port === target.port);
      flows.endAll((flow) => !isThere(flow));
    },
    close: () => {
      flows.endAll();
      server.close();
    },
  };
  return listener;
}

/**
 * Forwards Services' traffic in this process, for machines without nftables or iptables. This is slower than kernel
 * rules, and endpoints see this node as their client. If another program on this node uses a port, forwarding starts
 * once that port is free.
 */
export class Forwarder implements ServiceBackend {
  readonly #families: readonly Family[];
  readonly #log: Log;
  readonly #picker = new EndpointPicker();
  readonly #listeners = new Map<string, Listener>();
  /** the addresses that have a route; undefined after a failed change */
  #hosts: ReadonlySet<string> | undefined = new Set();
  /** the Services with `loadBalancerSourceRanges` that we have already warned about */
  #restricted: ReadonlySet<string> = new Set();

  constructor(families: readonly Family[], log: Log) {
    this.#families = families;
    this.#log = log;
  }

  async write(_changed: readonly string[], state: ServiceState): Promise<void> {
    const restricted = state.services
      .filter((service) => service.spec?.loadBalancerSourceRanges?.length && isProxied(service))
      .map(({ metadata }) => `${metadata?.namespace}/${metadata?.name}`);
    for (const service of restricted.filter((key) => !this.#restricted.has(key)))
      this.#log.warn({ service }, 'loadBalancerSourceRanges needs nftables or iptables; all clients can connect');
    this.#restricted = new Set(restricted);
    const services = inKeyOrder(state.services);
    const ofFamily = (family: Family): ForwardedPort[] =>
      services.flatMap((service) => forwardedPorts(service, state.slicesOf(service), family, state.view));
    await this.#set(this.#families.flatMap(ofFamily), machineAddresses(state));
  }

  async #set(ports: readonly ForwardedPort[], unrouted: ReadonlySet<string>): Promise<void> {
    const served = ports.filter(({ targets }) => targets.length > 0);
    // if Services claim the same port, the first in name order gets it
    const wanted = new Map(served.toReversed().map((port) => [keyOf(port), port] as const));
    const hosts = new Set(
      ports.map(({ host }) => host).filter((host) => host !== '0.0.0.0' && host !== '::'),
    ).difference(unrouted);
    for (const [key, listener] of this.#listeners) {
      if (wanted.has(key)) continue;
      this.#listeners.delete(key);
      listener.close();
    }
    try {
      if (!isDeepStrictEqual(hosts, this.#hosts)) {
        this.#hosts = undefined;
        await routeExactly(hosts);
        this.#hosts = hosts;
      }
    } finally {
      await this.#serve(wanted); // one failed route must not block the other Services
    }
  }

  async #serve(wanted: ReadonlyMap<string, ForwardedPort>): Promise<void> {
    for (const [key, port] of wanted) {
      const known = this.#listeners.get(key);
      if (known === undefined) this.#listeners.set(key, this.#listen(key, port));
      else {
        known.wanted = port;
        known.changed();
      }
    }
    await Promise.all([...this.#listeners.values()].map(({ settled }) => settled));
  }

  #listen(key: string, port: ForwardedPort): Listener {
    const failed = (error: Error): void =>
      this.#log.debug({ port: key, error: error.message }, 'cannot serve a Service');
    const listener =
      port.protocol === 'tcp' ? listenTcp(port, this.#picker, failed) : listenUdp(port, this.#picker, failed);
    const retry = (): void => {
      if (this.#listeners.get(key) !== listener) return;
      listener.close();
      this.#listeners.set(key, this.#listen(key, listener.wanted));
    };
    void listener.settled.then((error) => error !== undefined && setTimeout(retry, listenRetryMs).unref());
    return listener;
  }

  /** Stops serving Services. */
  async stop(): Promise<void> {
    await this.#set([], new Set()).catch((error: unknown) =>
      this.#log.warn({ error: messageOf(error) }, 'could not remove the routes of Services'),
    );
  }
}
