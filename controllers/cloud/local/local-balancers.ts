import { isDeepStrictEqual } from 'node:util';
import { sleep, systemClock } from '../../../base/clock.ts';
import type { Log } from '../../../base/log.ts';
import type { LoadBalancerStatus, Service } from '../../../api/types/core-v1.ts';
import { messageOf } from '../../../client/api-errors.ts';
import { keyOf } from '../../../client/types.ts';
import { ownerAtLocalhost, planBalancerPorts } from '../../../node/ports/plan-balancer-ports.ts';
import { portId, problemOf, type HostPort, type RefusedPorts } from '../../../node/ports/plan-host-ports.ts';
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

/**
 * Gives each Service an address of its own on this machine. Connections to that address go to a node, whose Service
 * proxy chooses a ready pod.
 */
export class LocalBalancers implements LoadBalancers {
  readonly #options: LocalBalancersOptions;
  readonly #log: Log;
  readonly #opener: PortOpener | undefined;
  readonly #addresses = new Map<string, string>();
  /** the Services whose ports are open, each with the status that says where */
  readonly #open = new Map<string, Service>();
  /** the ports that each Service has on localhost; undefined if they must be requested */
  readonly #atLocalhost = new Map<string, readonly HostPort[] | undefined>();
  #cancelRetry: (() => void) | undefined;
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
    return Promise.resolve(this.#open.get(keyOf(service))?.status?.loadBalancer);
  }

  async ensure(service: Service): Promise<LoadBalancerStatus> {
    const key = keyOf(service);
    if (isForeign(service)) {
      await this.delete(service);
      return service.status?.loadBalancer ?? {};
    }
    const address = balancerAddress(service, this.#options.services(), this.#addresses, this.#options.apiPort);
    this.#addresses.set(key, address);
    const loadBalancer = balancerStatus(service, address, await this.#openPorts(service, address));
    this.#open.set(key, { ...service, status: { loadBalancer } });
    this.#atLocalhost.set(key, undefined);
    await this.#syncLocalhost();
    return loadBalancer;
  }

  /** Does nothing when nodes come or go, because each node routes to all pods. */
  update(): Promise<void> {
    return Promise.resolve();
  }

  async delete(service: Service): Promise<void> {
    const key = keyOf(service);
    await this.#opener?.ask([], key);
    this.#open.delete(key);
    this.#addresses.delete(key);
    this.#atLocalhost.set(key, undefined);
    await this.#syncLocalhost();
  }

  async stop(): Promise<void> {
    this.#abort.abort(new Error('stopped'));
    this.#cancelRetry?.();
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
        const list = Object.entries(codes).map(([port, code]) => `port ${port}: ${problemOf(code).text}`);
        throw new Error(`no port could be opened at ${address} (${list.join('; ')})`);
      }
      const ports = open.map(({ listen }) => listen);
      refused = (await this.#opener?.ask(ports, keyOf(service))) ?? {};
      for (const { of, listen } of open) {
        const code = refused[portId(listen)];
        if (code !== undefined) codes[of.port] ??= code;
      }
    } while (Object.keys(refused).length > 0);
    for (const { of, listen } of open) {
      if (of.port === listen.port) continue;
      const why = problemOf(codes[of.port] ?? 'EADDRINUSE').text;
      const text = `port ${of.port} opens at ${address}:${listen.port}, because ${why}`;
      this.#options.warn(service, 'PortMoved', text);
    }
    return open;
  }

  /**
   * Opens each port on localhost too, for programs that expect a Service there. A port may pass from one Service to
   * another, so ports that are in use get a second try at once, and further ones later.
   */
  async #syncLocalhost(): Promise<void> {
    const isTaken = (await this.#askAtLocalhost()) && (await this.#askAtLocalhost());
    this.#cancelRetry?.();
    this.#cancelRetry = undefined;
    if (isTaken && !this.#abort.signal.aborted)
      this.#cancelRetry = systemClock.after(localhostRetryMs, () => void this.#syncLocalhost().catch(() => {}));
  }

  /** Requests the ports that differ from those open on localhost. Resolves with true if one is in use. */
  async #askAtLocalhost(): Promise<boolean> {
    const others = this.#options
      .services()
      .filter((each) => !each.metadata?.deletionTimestamp && !this.#open.has(keyOf(each)));
    const plan = planBalancerPorts([...others, ...this.#open.values()]);
    const answers = [...this.#atLocalhost].map(async ([key, known]) => {
      const ports = this.#open.has(key) ? (plan.get(ownerAtLocalhost(key)) ?? []) : [];
      if (isDeepStrictEqual(ports, known)) return false;
      this.#atLocalhost.set(key, undefined);
      const isTaken = Object.values((await this.#opener?.ask(ports, ownerAtLocalhost(key))) ?? {}).includes(
        'EADDRINUSE',
      );
      if (ports.length === 0 && !this.#open.has(key)) this.#atLocalhost.delete(key);
      else this.#atLocalhost.set(key, isTaken ? undefined : ports);
      return isTaken;
    });
    return (await Promise.all(answers)).includes(true);
  }

  /** Requests all ports again after the balancer has restarted, because a new balancer has no open ports. */
  async #reopen(): Promise<void> {
    const { signal } = this.#abort;
    while (!signal.aborted) {
      await sleep(retryMs, undefined, signal).catch(() => {});
      try {
        for (const [key, service] of this.#open) {
          await this.#opener?.ask(planBalancerPorts([service]).get(key) ?? [], key);
          this.#atLocalhost.set(key, undefined);
        }
        await this.#syncLocalhost();
        return;
      } catch (error) {
        this.#log.debug({ error: messageOf(error) }, 'cannot open the ports of load balancers yet');
      }
    }
  }
}
