import type { Namespace, Pod } from '../../../api/types/core-v1.ts';
import type { NetworkPolicy } from '../../../api/types/networking-v1.ts';
import type { Log } from '../../../base/log.ts';
import { InformerFactory } from '../../../client/informer.ts';
import { namespaces, networkPolicies, pods } from '../../../client/resources.ts';
import type { Informer, KubeClient } from '../../../client/types.ts';
import type { Family } from '../endpoint-places.ts';
import { IptablesTables, removeIptablesRules } from '../iptables/iptables-tables.ts';
import { hasNft, runNft, type RunNft } from '../nftables/nft.ts';
import type { Nameserver, PolicyView } from './policy-allowances.ts';
import { policyFrame } from './policy-frame.ts';
import { policiesFrame, policyRulesOfIptables } from './policy-iptables.ts';
import { policyParts } from './policy-rules.ts';
import { withRemovals } from '../nftables/rule-book.ts';
import type { RulePart } from '../nftables/rule-part.ts';
import { RuleTable } from '../nftables/rule-table.ts';
import { SyncLoop } from '../sync-loop.ts';

export interface NetworkPoliciesOptions {
  readonly client: KubeClient;
  readonly nodeName: string;
  /** IPv4 and IPv6 by default */
  readonly families?: readonly Family[];
  readonly nameserver?: Nameserver;
  readonly log: Log;
  /** runs nft; by default in this process's network namespace */
  readonly run?: RunNft;
}

/** Keeps only the fields of a pod that policies need, because all pods of the cluster stay in memory. */
const trimmed = ({ apiVersion, kind, metadata = {}, spec, status }: Pod): Pod => ({
  apiVersion,
  kind,
  metadata: {
    name: metadata.name,
    namespace: metadata.namespace,
    uid: metadata.uid,
    resourceVersion: metadata.resourceVersion,
    labels: metadata.labels,
  },
  spec: {
    nodeName: spec?.nodeName,
    hostNetwork: spec?.hostNetwork,
    containers: (spec?.containers ?? []).map(({ name, ports }) => ({ name, ports })),
    initContainers: spec?.initContainers?.map(({ name, ports, restartPolicy }) => ({ name, ports, restartPolicy })),
  },
  status: { phase: status?.phase, podIP: status?.podIP, podIPs: status?.podIPs },
});

/** Enforces NetworkPolicies for the pods of this node. */
export class NetworkPolicies {
  readonly #options: NetworkPoliciesOptions;
  readonly #factory: InformerFactory;
  readonly #policies: Informer<NetworkPolicy>;
  readonly #tables: ReadonlyMap<Family, RuleTable>;
  readonly #loop: SyncLoop;
  /** the pod and namespace informers. They start only once a policy exists, because most clusters have no policies */
  #others: { readonly pods: Informer<Pod>; readonly namespaces: Informer<Namespace> } | undefined;
  readonly #iptables = new Map<Family, IptablesTables>();
  #hasIptablesRules = false;
  #written = new Map<Family, ReadonlyMap<string, RulePart>>();

  constructor(options: NetworkPoliciesOptions) {
    this.#options = options;
    const { client, log, families = ['IPv4', 'IPv6'], run = runNft } = options;
    this.#tables = new Map(
      families.map((family) => [family, new RuleTable({ family, frame: policyFrame(family), run, log })]),
    );
    this.#factory = new InformerFactory(client, { log });
    this.#policies = this.#factory.informer(networkPolicies);
    this.#loop = new SyncLoop({
      ready: () => this.#factory.synced(),
      sync: () => this.#sync(),
      texts: { fails: 'NetworkPolicies have no effect', works: 'NetworkPolicies are in effect again' },
      log,
    });
    const wake = (): void => this.#loop.wake();
    this.#policies.addHandlers({ added: () => this.#watchOthers(), updated: wake, deleted: wake });
  }

  start(): void {
    this.#factory.start();
    this.#loop.wake();
  }

  #watchOthers(): void {
    this.#loop.wake();
    if (this.#others !== undefined) return;
    const wake = (): void => this.#loop.wake();
    const handlers = { added: wake, updated: wake, deleted: wake };
    this.#others = {
      pods: this.#factory.informer(pods, { transform: trimmed }),
      namespaces: this.#factory.informer(namespaces),
    };
    this.#others.pods.addHandlers(handlers);
    this.#others.namespaces.addHandlers(handlers);
  }

  async #sync(): Promise<void> {
    await this.#factory.synced(); // includes pods and namespaces
    const policies = this.#policies.lister.list();
    const view = {
      nodeName: this.#options.nodeName,
      nameserver: this.#options.nameserver,
      pods: this.#others?.pods.lister.list() ?? [],
      namespaces: this.#others?.namespaces.lister.list() ?? [],
    };
    if (this.#options.run === undefined && !hasNft()) {
      if (policies.length > 0 || this.#hasIptablesRules) await this.#writeIptables(policies, view);
      // remove leftover rules: the last policy may have been deleted while this process was not running
      else await removeIptablesRules(policiesFrame);
      return;
    }
    for (const [family, table] of this.#tables) {
      const parts = policyParts(policies, { ...view, family });
      const before = this.#written.get(family) ?? new Map<string, RulePart>();
      await table.apply(withRemovals(before, parts), () => parts);
      this.#written.set(family, parts);
    }
  }

  async #writeIptables(policies: readonly NetworkPolicy[], view: Omit<PolicyView, 'family'>): Promise<void> {
    this.#hasIptablesRules = true;
    for (const family of this.#tables.keys()) {
      const tables = this.#iptables.getOrInsertComputed(
        family,
        () => new IptablesTables(policiesFrame, family, this.#options.log),
      );
      await tables.apply(policyRulesOfIptables(policies, { ...view, family }));
    }
  }

  /** Writes the rules again, for example because nft has been installed. */
  refresh(): void {
    this.#loop.wake();
  }

  /** Stops watching. The rules stay in the kernel, so that the policies stay in effect. */
  async stop(): Promise<void> {
    await Promise.all([this.#loop.stop(), this.#factory.stop()]);
  }
}
