import { builtInGroups } from '../../api/kinds/lookup.ts';
import { systemClock } from '../../base/clock.ts';
import { discoverResources } from '../../client/discovery.ts';
import { createKubeClient } from '../../client/kube-client.ts';
import { resourcePath } from '../../client/resources.ts';
import { Transport } from '../../client/transport.ts';
import { ApiError, type ClientConfig, type KubeClient, type ResourceRef } from '../../client/types.ts';
import { kindId, type KindInfo } from '../../diagnosis/model/kinds.ts';

/** How long the list of kinds is cached. A new CustomResourceDefinition appears after this time at the latest. */
const kindsMaxAgeMs = 10_000;

const refOf = ({ group, version, resource, kind, isNamespaced }: KindInfo): ResourceRef => ({
  group,
  version,
  resource,
  kind,
  namespaced: isNamespaced,
});

/** Access to the API server, with the identity of the user who started the dashboard. */
export class ApiAccess {
  readonly client: KubeClient;
  readonly transport: Transport;
  #kinds: Promise<readonly KindInfo[]> | undefined;
  #kindsAtMs = 0;
  /** the kinds from the last successful discovery */
  #known: readonly KindInfo[] = [];

  constructor(config: ClientConfig) {
    const named = { ...config, userAgent: 'kuorum-dashboard', keepsAllIntegers: true };
    this.client = createKubeClient(named);
    this.transport = new Transport(named, systemClock);
  }

  async close(): Promise<void> {
    await Promise.all([this.client.close(), this.transport.close()]);
  }

  /** Returns all kinds that support the `list` verb, sorted by name. */
  kinds(maxAgeMs = kindsMaxAgeMs): Promise<readonly KindInfo[]> {
    const nowMs = systemClock.monotonicMs();
    if (this.#kinds === undefined || nowMs - this.#kindsAtMs >= maxAgeMs) {
      this.#kindsAtMs = nowMs;
      this.#kinds = this.#discover();
      this.#kinds.catch(() => (this.#kinds = undefined));
    }
    return this.#kinds;
  }

  /**
   * Throws an ApiError with code 404 if the server has no such kind. A kind that is already known needs no new request.
   */
  async kind(id: string): Promise<KindInfo> {
    const isId = (kind: KindInfo): boolean => kind.id === id;
    const found = this.#known.find(isId) ?? (await this.kinds()).find(isId);
    if (found === undefined) throw new ApiError(404, 'NotFound', `this cluster has no kind "${id.slice(0, 100)}"`);
    return found;
  }

  async ref(id: string): Promise<ResourceRef> {
    return refOf(await this.kind(id));
  }

  async pathOf(id: string, namespace = '', name = '', subresource = ''): Promise<string> {
    return resourcePath(await this.ref(id), namespace, name, subresource);
  }

  async #discover(): Promise<readonly KindInfo[]> {
    const { resources } = await discoverResources(this.client);
    this.#known = resources
      .filter(({ verbs }) => verbs.includes('list'))
      .map(({ group, version, resource, kind, namespaced, verbs }) => ({
        id: kindId(resource, group),
        kind,
        group,
        version,
        resource,
        isNamespaced: namespaced,
        verbs,
        isCustom: !builtInGroups.has(group) && group !== 'metrics.k8s.io',
      }))
      .sort((a, b) => a.kind.localeCompare(b.kind, 'en') || a.group.localeCompare(b.group, 'en'));
    return this.#known;
  }
}
