import type { Log } from '../../../base/log.ts';
import type { Family } from '../endpoint-places.ts';
import { iptablesRules, servicesFrame } from './iptables-rules.ts';
import { IptablesTables } from './iptables-tables.ts';
import type { ServiceBackend, ServiceState } from '../kernel-services.ts';

export interface IptablesServicesOptions {
  readonly families: readonly Family[];
  readonly nodePortAddresses?: readonly string[] | undefined;
  readonly masqueradesAll?: boolean | undefined;
  readonly log: Log;
}

/** Implements Services with iptables rules, which keep working after this process exits. */
export class IptablesServices implements ServiceBackend {
  readonly #options: IptablesServicesOptions;
  readonly #tables: ReadonlyMap<Family, IptablesTables>;

  constructor(options: IptablesServicesOptions) {
    const { families, log } = options;
    this.#options = options;
    this.#tables = new Map(families.map((family) => [family, new IptablesTables(servicesFrame, family, log)]));
  }

  async write(_changed: readonly string[], state: ServiceState): Promise<void> {
    const { nodePortAddresses = [], masqueradesAll } = this.#options;
    for (const [family, tables] of this.#tables) {
      const options = { family, view: state.view, nodePortAddresses, masqueradesAll };
      await tables.apply(iptablesRules(state.services, (service) => state.slicesOf(service), options));
    }
  }

  /** Leaves the rules in the kernel, so that Services keep working. */
  async stop(): Promise<void> {}
}
