import { decodeResourceList } from '../../../client/resource-list.ts';
import type { APIGroup, APIResource } from '../../../api/types/meta-v1.ts';
import type { Clock } from '../../../base/clock.ts';
import { isNotFound } from '../../../client/api-errors.ts';
import { groupPath } from '../../../client/resources.ts';
import type { KubeClient, ResourceRef } from '../../../client/types.ts';

const keptMs = 60_000;
/** A cached discovery result that lacks the wanted kind expires after this time, because the kind may be new. */
const missingKeptMs = 5_000;
/** The cache needs a limit, because users' autoscalers can name any API group. */
const groupsMax = 1_000;

interface Version {
  readonly version: string;
  readonly resources: readonly APIResource[];
}

interface Group {
  readonly readMs: number;
  /** the resources of each version, the preferred version first; empty if the server does not have the group */
  readonly versions: readonly Version[];
}

/** Finds the resource of a kind, and caches the discovery results for a while. */
export class ServedKinds {
  readonly #client: KubeClient;
  readonly #clock: Clock;
  readonly #groups = new Map<string, Group>();

  constructor(client: KubeClient, clock: Clock) {
    this.#client = client;
    this.#clock = clock;
  }

  /** Throws with kubectl's message if the server does not have the kind. */
  async resourceOf(group: string, kind: string): Promise<ResourceRef> {
    const found = refIn(await this.#group(group, keptMs), group, kind);
    const latest = found ?? refIn(await this.#group(group, missingKeptMs), group, kind);
    if (latest === undefined)
      throw new Error(`no matches for kind ${JSON.stringify(kind)} in group ${JSON.stringify(group)}`);
    return latest;
  }

  /** Returns the preferred version of a group; undefined if the server does not have it. */
  async versionOf(group: string): Promise<string | undefined> {
    const { versions } = await this.#group(group, missingKeptMs);
    return versions[0]?.version;
  }

  async #group(group: string, maxAgeMs: number): Promise<Group> {
    const known = this.#groups.get(group);
    if (known !== undefined && this.#clock.monotonicMs() - known.readMs < maxAgeMs) return known;
    const requests = (await this.#versionsOf(group)).map((version) => this.#resources(group, version));
    // an unavailable version must not hide the others, so this fails only if all fail
    const answered = (await Promise.allSettled(requests)).filter((each) => each.status === 'fulfilled');
    const versions = answered.length > 0 ? answered.map(({ value }) => value) : await Promise.all(requests);
    const read = { readMs: this.#clock.monotonicMs(), versions };
    if (this.#groups.size >= groupsMax) this.#groups.clear();
    this.#groups.set(group, read);
    return read;
  }

  async #resources(group: string, version: string): Promise<Version> {
    return { version, resources: decodeResourceList(await this.#client.request('GET', groupPath({ group, version }))) };
  }

  async #versionsOf(group: string): Promise<string[]> {
    if (group === '') return ['v1'];
    try {
      const found = await this.#client.request<APIGroup>('GET', `/apis/${encodeURIComponent(group)}`);
      const preferred = found.preferredVersion?.version;
      const others = found.versions.map(({ version }) => version).filter((version) => version !== preferred);
      return preferred === undefined ? others : [preferred, ...others];
    } catch (error) {
      if (isNotFound(error)) return [];
      throw error;
    }
  }
}

function refIn({ versions }: Group, group: string, kind: string): ResourceRef | undefined {
  for (const { version, resources } of versions) {
    // Kubernetes also accepts a kind in lower case
    const found = resources.find(
      (each) => [each.kind, each.kind.toLowerCase()].includes(kind) && !each.name.includes('/'),
    );
    if (found) return { group, version, resource: found.name, kind: found.kind, namespaced: found.namespaced };
  }
  return undefined;
}
