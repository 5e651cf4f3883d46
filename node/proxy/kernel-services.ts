import type { Service } from '../../api/types/core-v1.ts';
import type { EndpointSlice } from '../../api/types/discovery-v1.ts';
import type { Log } from '../../base/log.ts';
import { messageOf } from '../../base/message-of.ts';
import { familyOf } from '../../base/net/ip-block.ts';
import { keyOf } from '../../client/types.ts';
import { serviceFrame } from './nftables/base-rules.ts';
import type { Family } from './endpoint-places.ts';
import { hasNft, runNft, type RunNft } from './nftables/nft.ts';
import { hashProbe } from './nftables/pool-rules.ts';
import type { RulePart } from './nftables/rule-part.ts';
import { RuleTable } from './nftables/rule-table.ts';
import { serviceRules, type ProxyView } from './nftables/service-rules.ts';

/** The current Services and EndpointSlices. */
export interface ServiceState {
  readonly services: readonly Service[];
  /** finds a Service by `namespace/name` */
  service(key: string): Service | undefined;
  slicesOf(service: Service): readonly EndpointSlice[];
  readonly view: ProxyView;
}

/** Routes the traffic of Services to their endpoints. */
export interface ServiceBackend {
  /** `changed` are the keys of Services that may have changed since the last call */
  write(changed: readonly string[], state: ServiceState): Promise<void>;
  stop(): Promise<void>;
}

export interface KernelServicesOptions {
  readonly families: readonly Family[];
  readonly podCidrs: readonly string[];
  readonly nodePortAddresses?: readonly string[] | undefined;
  readonly machineRange?: string | undefined;
  readonly masqueradesAll?: boolean | undefined;
  readonly run: RunNft;
  readonly log: Log;
}

/** Routes Services with nftables rules, which keep working without this process. */
export class KernelServices implements ServiceBackend {
  readonly #run: RunNft;
  readonly #log: Log;
  readonly #tables: ReadonlyMap<Family, RuleTable>;
  #hasHashes: boolean | undefined;

  constructor(options: KernelServicesOptions) {
    const { families, podCidrs, nodePortAddresses, machineRange, masqueradesAll, run, log } = options;
    this.#run = run;
    this.#log = log;
    const isOf = (family: Family) => (cidr: string) => familyOf(cidr) === family;
    this.#tables = new Map(
      families.map((family) => {
        const own = {
          podCidrs: podCidrs.filter(isOf(family)),
          nodePortAddresses: nodePortAddresses?.filter(isOf(family)),
          machineRange: family === 'IPv4' ? machineRange : undefined,
          masqueradesAll,
        };
        return [family, new RuleTable({ family, frame: serviceFrame({ family, ...own }), run, log })];
      }),
    );
  }

  async write(changed: readonly string[], state: ServiceState): Promise<void> {
    const hasHashes = (this.#hasHashes ??= await this.#probeHashes());
    const view = { ...state.view, hasHashes };
    for (const [family, table] of this.#tables) {
      const partOf = (service: Service): RulePart => serviceRules(service, state.slicesOf(service), family, view);
      const parts = changed.map((key) => {
        const service = state.service(key);
        return [key, service && partOf(service)] as const;
      });
      await table.apply(new Map(parts), () => new Map(state.services.map((each) => [keyOf(each), partOf(each)])));
    }
  }

  async #probeHashes(): Promise<boolean> {
    // run a trivial command first, so that missing privileges throw here and are not mistaken for a missing nft_hash
    await this.#run('list tables\n');
    return this.#run(hashProbe).then(
      () => true,
      (error: unknown) => {
        const why = 'without the kernel module nft_hash, open UDP flows stay with an endpoint that is removed';
        this.#log.warn({ error: messageOf(error) }, why);
        return false;
      },
    );
  }

  /** Leaves the rules in the kernel, so that Services keep working. */
  async stop(): Promise<void> {}
}

/** Removes the rules of all proxies in this network namespace, if nft is installed. */
export async function removeNftRules(log: Log): Promise<void> {
  for (const family of hasNft() ? (['IPv4', 'IPv6'] as const) : [])
    await new RuleTable({ family, frame: serviceFrame({ family, podCidrs: [] }), run: runNft, log }).remove();
}
