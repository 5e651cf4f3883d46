import { sleep, systemClock } from '../../../base/clock.ts';
import type { Log } from '../../../base/log.ts';
import type { LoadBalancerStatus, Service } from '../../../api/types/core-v1.ts';
import { messageOf } from '../../../client/api-errors.ts';
import { keyOf } from '../../../client/types.ts';
import { isNodePort, ownerAtLocalhost } from '../../../node/ports/plan-balancer-ports.ts';
import { portId, type HostPort, type RefusedPorts } from '../../../node/ports/plan-host-ports.ts';
import type { LoadBalancers, ProviderContext } from '../provider.ts';
import { balancerAddress, isForeign } from './addresses.ts';
import { balancerStatus, nextPorts, type OpenPort } from './open-ports.ts';

/** A client of the balancer process, which opens ports on this machine and forwards them to the nodes. */
export interface PortOpener {
  /** Opens these ports for `owner`, and closes the owner's other ports. Resolves with the ports that failed to open. */
  ask(ports: readonly HostPort[], owner: string): Promise<RefusedPorts>;
  close(): void;
}

export interface LocalBalancersOptions extends ProviderContext {
  /** the port of the cluster's API; each cluster on this machine has a different one */
  readonly apiPort: number;
  /** undefined if the cluster has no real pods. `onLost` is called when the balancer exits and its ports close */
  readonly openPorts?: (onLost: () => void) => PortOpener;
}

const retryMs = 1000;
const localhostRetryMs = 10_000;

const whyText = (code: string | undefined): string => {
  if (code === 'EACCES' || code === 'EPERM') return 'this machine lets only root open the port';
  return code === 'EADDRINUSE'
    ? 'another program on this machine uses the port'
    : `the port could not be opened: ${code}`;
};

/**
 * Gives each Service an address of its own on this machine. Connections to that address go to a node, whose Service
 * proxy chooses a ready pod.
 */
export class LocalBalancers implements LoadBalancers {
  readonly #options: LocalBalancersOptions;
  readonly #log: Log;
  readonly #opener: PortOpener | undefined;
  readonly #addresses = new Map<string, string>();
  readonly #open = new Map<string, readonly OpenPort[]>();
  /** cancels the next try to open a Service's ports on localhost, by the Service's key */
  readonly #retries = new Map<string, () => void>();
  readonly #abort = new AbortController();
  #reopening: Promise<void> | undefined;

  constructor(options: LocalBalancersOptions) {
    this.#options = options;
    this.#log = options.log;
    this.#opener = options.openPorts?.(() => {
      if (!this.#abort.signal.aborted) this.#reopening ??= this.#reopen().finally(() => (this.#reopening = undefined));
    });
  }

  get(service: Service): Promise<LoadBalancerStatus | undefined> {
    const key = keyOf(service);
    const open = this.#open.get(keyOf(service));
    return Promise.resolve(open && balancerStatus(service, this.#addresses.get(key) ?? '', open));
  }

  async ensure(service: Service): Promise<LoadBalancerStatus> {
    const key = keyOf(service);
    if (isForeign(service)) {
      await this.delete(service);
      return service.status?.loadBalancer ?? {};
    }
    const address = balancerAddress(service, this.#options.services(), this.#addresses, this.#options.apiPort);
    this.#addresses.set(key, address);
    const open = await this.#openPorts(service, address);
    this.#open.set(key, open);
    return balancerStatus(service, address, open);
  }

  /** Does nothing when nodes come or go, because each node routes to all pods. */
  update(): Promise<void> {
    return Promise.resolve();
  }

  async delete(service: Service): Promise<void> {
    const key = keyOf(service);
    await this.#listen(key, []);
    this.#open.delete(key);
    this.#addresses.delete(key);
  }

  async stop(): Promise<void> {
    this.#abort.abort(new Error('stopped'));
    for (const cancel of this.#retries.values()) cancel();
    this.#opener?.close();
    await this.#reopening;
  }

  async #openPorts(service: Service, address: string): Promise<readonly OpenPort[]> {
    const codes: Record<string, string> = {};
    let refused: RefusedPorts = {};
    let open: OpenPort[] | undefined;
    do {
      open = nextPorts(service, address, refused, open);
      if (open === undefined) {
        const list = Object.entries(codes).map(([port, code]) => `port ${port}: ${whyText(code)}`);
        throw new Error(`no port could be opened at ${address} (${list.join('; ')})`);
      }
      const ports = open.map(({ listen }) => listen);
      refused = (await this.#opener?.ask(ports, keyOf(service))) ?? {};
      for (const { of, listen } of open) {
        const code = refused[portId(listen)];
        if (code !== undefined) codes[of.port] ??= code;
      }
    } while (Object.keys(refused).length > 0);
    // change the ports on localhost only now, because another Service could take one that an attempt above gave up
    const settled = open.map(({ listen }) => listen);
    await this.#listenAtLocalhost(keyOf(service), settled);
    for (const { of, listen } of open) {
      if (of.port === listen.port) continue;
      const why = whyText(codes[of.port]);
      const text = `port ${of.port} opens at ${address}:${listen.port}, because ${why}`;
      this.#options.warn(service, 'PortMoved', text);
    }
    return open;
  }

  /** Opens the ports at the Service's address, and on localhost. */
  async #listen(key: string, open: readonly OpenPort[]): Promise<void> {
    const ports = open.map(({ listen }) => listen);
    const refused = (await this.#opener?.ask(ports, key)) ?? {};
    const opened = ports.filter((port) => refused[portId(port)] === undefined);
    await this.#listenAtLocalhost(key, opened);
  }

  /** Opens each port on localhost if it is free, for programs that expect the Service on localhost. */
  async #listenAtLocalhost(key: string, ports: readonly HostPort[]): Promise<void> {
    const opener = this.#opener;
    if (opener === undefined) return;
    const more = ports.filter(({ port }) => !isNodePort(port)).map(({ address: _address, ...port }) => port);
    const askAtLocalhost = (): Promise<RefusedPorts> => opener.ask(more, ownerAtLocalhost(key));
    this.#retries.get(key)?.();
    this.#retries.delete(key);
    const isTaken = Object.values(await askAtLocalhost()).includes('EADDRINUSE');
    if (isTaken && !this.#abort.signal.aborted && !this.#retries.has(key))
      this.#retries.set(
        key,
        systemClock.every(localhostRetryMs, () => void askAtLocalhost().catch(() => {})),
      );
  }

  /** Requests all ports again after the balancer has restarted, because a new balancer has no open ports. */
  async #reopen(): Promise<void> {
    const { signal } = this.#abort;
    while (!signal.aborted) {
      await sleep(retryMs, undefined, signal).catch(() => {});
      try {
        for (const [key, open] of this.#open) await this.#listen(key, open);
        return;
      } catch (error) {
        this.#log.debug({ error: messageOf(error) }, 'cannot open the ports of load balancers yet');
      }
    }
  }
}
