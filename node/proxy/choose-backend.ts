import type { Log } from '../../base/log.ts';
import { messageOf } from '../../base/message-of.ts';
import { isInstalled } from '../../base/system/programs.ts';
import { Forwarder, routeExactly } from './forwarder.ts';
import { servicesFrame } from './iptables/iptables-rules.ts';
import { IptablesServices } from './iptables/iptables-services.ts';
import { removeIptablesRules } from './iptables/iptables-tables.ts';
import {
  KernelServices,
  removeNftRules,
  type KernelServicesOptions,
  type ServiceBackend,
  type ServiceState,
} from './kernel-services.ts';
import { policiesFrame } from './policies/policy-iptables.ts';
import { hasIptables, hasNft, runNft, type RunNft } from './nftables/nft.ts';

export type ProxyMode = 'nftables' | 'iptables';

interface Attempt {
  readonly backend: ServiceBackend;
  /** removes the rules left behind by an earlier proxy in another mode. Called after each write until it works */
  readonly cleanUp: () => Promise<void>;
  /** used if the first writes of rules to the kernel all fail */
  readonly fallback?: (() => ServiceBackend) | undefined;
}

/** The fallback is permanent and slower, so a single temporary failure must not select it. */
const failuresMax = 3;

/** Wraps a backend, and switches to the fallback if the backend's first `failuresMax` writes fail. */
class CheckedBackend implements ServiceBackend {
  readonly #attempt: Attempt;
  readonly #log: Log;
  #backend: ServiceBackend;
  #works = false;
  #failures = 0;
  #oldRules: 'unknown' | 'failing' | 'removed' = 'unknown';

  constructor(attempt: Attempt, log: Log) {
    this.#attempt = attempt;
    this.#backend = attempt.backend;
    this.#log = log;
  }

  async write(changed: readonly string[], state: ServiceState): Promise<void> {
    const { fallback, cleanUp } = this.#attempt;
    try {
      await this.#backend.write(changed, state);
    } catch (error) {
      if (this.#works || fallback === undefined || ++this.#failures !== failuresMax) throw error;
      const why = 'iptables does not work here, so this process forwards connections to Services itself';
      this.#log.warn({ error: messageOf(error) }, why);
      this.#backend = fallback();
      await this.#backend.write(changed, state);
    }
    this.#works = true;
    if (this.#oldRules === 'removed') return;
    try {
      await cleanUp();
      if (this.#backend === this.#attempt.backend) await removeRoutes(); // the fallback needs its routes
      this.#oldRules = 'removed';
    } catch (error) {
      if (this.#oldRules === 'unknown')
        this.#log.warn({ error: messageOf(error) }, 'could not remove the rules of an earlier proxy');
      this.#oldRules = 'failing';
    }
  }

  stop(): Promise<void> {
    return this.#backend.stop();
  }
}

export interface BackendOptions extends Omit<KernelServicesOptions, 'run'> {
  /** by default, the best mode whose tools are installed */
  readonly mode?: ProxyMode | undefined;
  readonly run?: RunNft | undefined;
}

/** Returns the best mode whose tools are installed. */
export function installedMode(): ProxyMode | 'userspace' {
  if (hasNft()) return 'nftables';
  return hasIptables() ? 'iptables' : 'userspace';
}

/** Chooses the backend for Services: nftables, else iptables, else forwarding in this process. */
export function chooseBackend({ mode, run, ...options }: BackendOptions): ServiceBackend {
  const { families, log, nodePortAddresses = [] } = options;
  // tests pass their own `run`, which receives the nftables rules
  if (run !== undefined) return new KernelServices({ ...options, run });
  const chosen = mode ?? installedMode();
  if (chosen === 'nftables') {
    return new CheckedBackend(
      { backend: new KernelServices({ ...options, run: runNft }), cleanUp: removeOldRules },
      log,
    );
  }
  const forwarder = (): ServiceBackend => {
    if (nodePortAddresses.length > 0)
      log.warn({}, 'nodePortAddresses needs nftables or iptables; NodePorts open on all addresses');
    return new Forwarder(families, log);
  };
  if (chosen === 'userspace') return forwarder();
  const fallback = mode === undefined ? forwarder : undefined;
  return new CheckedBackend(
    { backend: new IptablesServices(options), cleanUp: () => removeNftRules(log), fallback },
    log,
  );
}

/** Removes the rules of an earlier proxy that ran in iptables mode. */
const removeOldRules = (): Promise<void> => removeIptablesRules(servicesFrame, policiesFrame);

/** Removes the routes of a killed userspace proxy. Otherwise this node would still treat Service addresses as local. */
const removeRoutes = async (): Promise<void> => (isInstalled('ip') ? routeExactly(new Set()) : undefined);

/** Removes the rules and routes of all proxies in this network namespace. */
export async function removeRules(log: Log): Promise<void> {
  await removeNftRules(log);
  await removeOldRules();
  await removeRoutes();
}
