import { linkedAbort } from '../../base/abort.ts';
import { readAtMost } from '../../base/http/read-at-most.ts';
import { messageOf } from '../../base/message-of.ts';
import type { ClientPem } from '../../base/crypto/client-pem.ts';
import { nextRound, rfc3339, type Clock } from '../../base/clock.ts';
import type { Log } from '../../base/log.ts';
import { builtInGroups } from '../../api/kinds/lookup.ts';
import { conditionOf } from '../../api/meta/conditions.ts';
import type { APIService, APIServiceCondition } from '../../api/types/apiregistration-v1.ts';
import { timeoutSignal } from '../../base/time/timeout.ts';
import type { Egress } from '../egress/egress.ts';
import type { LiveObjects } from '../flowcontrol/flow-controller.ts';
import type { KubeObject } from '../../api/meta/kube-object.ts';
import type { RequestContext } from '../request/request-context.ts';
import type { ResourceInfo } from '../../api/schema/resources.ts';
import type { InternalObjectStore } from '../objects/internal-object-store.ts';
import { EtcdError } from '../storage/etcd-client.ts';
import { SharedTurns } from '../../base/time/slices.ts';
import { backoffMs } from '../../base/time/backoff-ms.ts';
import { inDiscoveryOrder } from './discovery-order.ts';
import { localApiServices, managedLabel } from './local-api-services.ts';
import { ApiProxy } from './proxy.ts';
import { RemoteConnections, userHeaders } from './remote-connections.ts';
import { documentUrlOf, resourcesOf } from './remote-discovery.ts';
import { RemoteServices, type RemoteService } from './remote-services.ts';
import { firstEndpoints, NoEndpoint, randomEndpoint } from './service-endpoint.ts';

const group = 'apiregistration.k8s.io';
const resource = 'apiservices';
/** how often to check for changed APIs and endpoints. Remote discovery documents are refetched every `recheckMs` */
const pollMs = 500;
const recheckMs = 10_000;
const reportPauseMsMax = 15 * 60_000;
const requestTimeoutMs = 5_000;
const checkedEndpointsMax = 5;
/** the size limit of a discovery response, enough for thousands of resources */
const answerBytesMax = 4 * 1024 * 1024;
/** the user for discovery requests: an administrator, so that extension API servers list all their resources */
const ownUser = { name: 'system:kube-aggregator', groups: ['system:masters'] };

const tooLong = (bytesMax: number): Error => new Error(`the response is longer than ${bytesMax} bytes`);

/** OpenSSL's errors start with a thread ID, which differs between replicas. */
const withoutThreadId = (message: string): string => message.replaceAll(/\b[\dA-F]{8,16}:(?=error:)/g, '');

export interface AggregatorOptions {
  readonly services: LiveObjects<APIService>;
  /** returns a counter that grows with each change to a Service or its endpoints */
  readonly endpointChanges: () => number;
  readonly store: InternalObjectStore;
  readonly egress: Egress;
  /** deletes the APIService of an API that this server no longer has */
  readonly remove: (name: string) => Promise<void>;
  readonly identity: ClientPem | undefined;
  readonly forwardsRedirects: boolean;
  /** the API resources that this server serves itself */
  readonly local: () => readonly ResourceInfo[];
  /** resolves with false while `local()` may still lack some of this server's resources */
  readonly isLocalKnown: () => Promise<boolean>;
  readonly clock: Clock;
  readonly log: Log;
}

/**
 * Tracks the APIs of extension API servers, and forwards requests to those servers. It also maintains the APIService
 * objects for this server's own APIs.
 */
export class Aggregator {
  readonly #options: AggregatorOptions;
  readonly #remotes: RemoteServices;
  readonly #connections: RemoteConnections;
  readonly #proxy: ApiProxy;
  readonly #ended = new AbortController();
  /** the resources of all available extension API servers; the array changes only if they do */
  #served: readonly ResourceInfo[] = [];
  /** the URL of the OpenAPI v3 document of each available APIService that has one, by its name */
  #documents = new Map<string, string | undefined>();
  #discovered: { readonly inputs: readonly unknown[]; readonly resources: readonly ResourceInfo[] } | undefined;
  #localKnown: readonly ResourceInfo[] | undefined;
  /** the value of `services.changes` at the last successful `keepLocal` */
  #changesKnown = 0;
  /** the failure that this server last wrote, by the name of each APIService whose check still fails */
  readonly #reported = new Map<string, { cause: string; atMs: number; pauseMs: number }>();
  #running: Promise<void> | undefined;

  constructor(options: AggregatorOptions) {
    const { store, egress, log, services, identity, forwardsRedirects } = options;
    this.#options = options;
    this.#remotes = new RemoteServices(services);
    this.#connections = new RemoteConnections(identity, egress);
    this.#proxy = new ApiProxy({ connections: this.#connections, store, egress, forwardsRedirects, log });
  }

  /** Merges our resources with those of extension API servers. Returns the same array until something changes. */
  discovered(local: readonly ResourceInfo[]): readonly ResourceInfo[] {
    const { services } = this.#options;
    const inputs = [local, this.#served, services.changes];
    if (this.#discovered?.inputs.every((input, i) => input === inputs[i])) return this.#discovered.resources;
    const isRemote = ({ group, version }: ResourceInfo): boolean => this.#find(group, version) !== undefined;
    const all = [...local.filter((info) => !isRemote(info)), ...this.#served.filter(isRemote)];
    this.#discovered = { inputs, resources: inDiscoveryOrder(all, services.all()) };
    return this.#discovered.resources;
  }

  /** Returns the extension API server that handles a request; undefined for paths that this server serves itself. */
  remoteFor({ info }: RequestContext): RemoteService | undefined {
    if (this.#remotes.isEmpty) return undefined;
    if (info.isResourceRequest) return this.#find(info.group, info.version);
    const [root, group = '', version = '', inner = '', last = ''] = info.path.split('/').filter((part) => part !== '');
    if (root === 'apis') return version === '' ? undefined : this.#find(group, version);
    const isDocument = root === 'openapi' && group === 'v3' && version === 'apis';
    const remote = isDocument ? this.#find(inner, last) : undefined;
    return remote && this.#documents.get(remote.name) !== undefined ? remote : undefined;
  }

  /** An APIService takes precedence over a CRD, but not over a built-in API. */
  #find(group: string, version: string): RemoteService | undefined {
    const remote = this.#remotes.find(group, version);
    if (remote === undefined || !builtInGroups.has(group)) return remote;
    const isLocal = this.#options.local().some((info) => info.group === group && info.version === version);
    return isLocal ? undefined : remote;
  }

  /** True if an APIService routes a version of the group to another server. */
  claims(group: string): boolean {
    return !this.#remotes.isEmpty && this.#remotes.all().some((remote) => remote.group === group);
  }

  handle(ctx: RequestContext, remote: RemoteService): Promise<void> {
    return this.#proxy.handle(ctx, remote);
  }

  start(): void {
    this.#running = this.#run();
  }

  async stop(): Promise<void> {
    this.#ended.abort(new Error('the server is stopping'));
    await this.#running;
    await this.#connections.close();
  }

  async #run(): Promise<void> {
    const { clock, log, local, services, endpointChanges } = this.#options;
    const { signal } = this.#ended;
    const changes = (): string => `${services.changes}/${endpointChanges()}`;
    const report = (error: unknown): void => log.debug({ err: error }, 'could not check the API services');
    let seen = '';
    let checkedMs = -Infinity;
    let failures = 0;
    const pauseMs = (): number => (failures === 0 ? recheckMs : backoffMs(failures, pollMs, recheckMs));
    const isOld = (): boolean => clock.monotonicMs() - checkedMs >= pauseMs();
    while (!signal.aborted) {
      const now = changes();
      await this.keepLocal().catch(report);
      if (now !== seen || isOld()) {
        try {
          await this.#checkAll();
          failures = 0;
        } catch (error) {
          report(error);
          failures++;
        }
        seen = now;
        checkedMs = clock.monotonicMs();
      }
      await nextRound(pollMs, clock, signal, () => changes() !== seen || local() !== this.#localKnown || isOld());
    }
  }

  /** Creates the APIServices of this server's APIs, and deletes those of CRD versions that are no longer served. */
  async keepLocal(): Promise<void> {
    const { local, isLocalKnown, services, store, remove } = this.#options;
    if (!(await isLocalKnown())) return;
    const served = local();
    const hasChanged = served !== this.#localKnown;
    const { changes } = services;
    if (!hasChanged && changes === this.#changesKnown) return;
    const wanted = new Map(localApiServices(served).map((object) => [object.metadata?.name ?? '', object]));
    const present = await store.list(group, resource);
    const names = new Set(present.map(({ metadata }) => metadata?.name));
    const missing = [...wanted].filter(
      ([name, { metadata }]) => !names.has(name) && (hasChanged || metadata?.labels?.[managedLabel] === 'true'),
    );
    const turns = new SharedTurns();
    await Promise.all(
      missing.map(async ([, object]) => {
        await turns.begin();
        await store.ensure(group, resource, object as unknown as KubeObject);
      }),
    );
    // delete only after a change of our APIs, or two servers with different APIs would undo each other's work forever
    for (const { metadata } of hasChanged ? present : []) {
      const name = metadata?.name ?? '';
      if (metadata?.labels?.[managedLabel] === 'true' && !wanted.has(name)) await remove(name);
    }
    this.#localKnown = served;
    this.#changesKnown = changes;
  }

  /** Updates conditions and discovery. If a condition cannot be written, it finishes the others before it throws. */
  async #checkAll(): Promise<void> {
    const remotes = this.#remotes.all();
    this.#connections.retain(remotes);
    for (const name of this.#reported.keys())
      if (!remotes.some((each) => each.name === name)) this.#reported.delete(name);
    const failures: unknown[] = [];
    const found = remotes.map(({ group, version }) =>
      this.#served.filter((info) => info.group === group && info.version === version),
    );
    await Promise.all(
      remotes.map(async (remote, i) => {
        const { condition, resources = [] } = await this.#check(remote);
        try {
          await this.#writeCondition(remote, condition);
          found[i] = [...resources];
        } catch (error) {
          failures.push(error);
          found[i] = remote.available ? [...resources] : []; // otherwise the proxy still refuses requests for them
        }
        // update discovery now, because another server's check may take until its timeout
        if (JSON.stringify(found.flat()) !== JSON.stringify(this.#served)) this.#served = found.flat();
      }),
    );
    if (remotes.length === 0 && this.#served.length > 0) this.#served = [];
    const available = remotes.filter((_, i) => found[i]?.length);
    const urls = await Promise.all(available.map((remote) => this.#documentUrl(remote)));
    this.#documents = new Map(available.map(({ name }, i) => [name, urls[i]]));
    if (failures.length > 0) throw failures[0];
  }

  /** Reads the server's OpenAPI index. After a failure, the last known URL stays. */
  async #documentUrl(remote: RemoteService): Promise<string | undefined> {
    try {
      const host = await randomEndpoint(this.#options.store, this.#options.egress, remote);
      const { code, text } = await this.#get(remote, `https://${host}/openapi/v3`);
      if (code === 404) return undefined;
      if (code === 200) return documentUrlOf(remote, JSON.parse(text));
    } catch (error) {
      this.#options.log.debug({ apiService: remote.name, err: error }, 'could not read an OpenAPI index');
    }
    return this.#documents.get(remote.name);
  }

  async #get(remote: RemoteService, url: string): Promise<{ code: number; text: string }> {
    const { controller, unlink } = linkedAbort([timeoutSignal(requestTimeoutMs), this.#ended.signal]);
    try {
      const { statusCode, body } = await this.#connections.ask(remote, url, {
        method: 'GET',
        body: null,
        headers: { accept: 'application/json', ...userHeaders(ownUser) },
        signal: controller.signal,
        timeoutMs: requestTimeoutMs,
      });
      return { code: statusCode, text: (await readAtMost(body, answerBytesMax, tooLong)).toString() };
    } finally {
      unlink();
    }
  }

  async #discover(remote: RemoteService, host: string): Promise<ResourceInfo[]> {
    const url = `https://${host}/apis/${remote.group}/${remote.version}`;
    try {
      const { code, text } = await this.#get(remote, url);
      if (code < 200 || code >= 300) throw new Error(`bad status from ${url}: ${code}`);
      return resourcesOf(remote, JSON.parse(text));
    } catch (error) {
      throw new Error(`failing or missing response from ${url}: ${messageOf(error)}`, { cause: error });
    }
  }

  async #check(remote: RemoteService): Promise<{ condition: APIServiceCondition; resources?: ResourceInfo[] }> {
    const { store, egress } = this.#options;
    const failed = (reason: string, message: string): { condition: APIServiceCondition } => ({
      condition: { type: 'Available', status: 'False', reason, message },
    });
    try {
      // one working endpoint is enough, because the pods of a dead node stay ready for a while
      const hosts = await firstEndpoints(store, egress, remote, checkedEndpointsMax);
      const resources = await Promise.any(hosts.map((host) => this.#discover(remote, host)));
      return {
        condition: { type: 'Available', status: 'True', reason: 'Passed', message: 'all checks passed' },
        resources,
      };
    } catch (error) {
      // Do not mark the extension API server unavailable just because we are stopping or cannot read our store.
      if (this.#ended.signal.aborted || error instanceof EtcdError) throw error;
      if (error instanceof NoEndpoint) return failed(error.reason, error.message);
      const message = messageOf(error instanceof AggregateError ? error.errors[0] : error);
      return failed('FailedDiscoveryCheck', withoutThreadId(message));
    }
  }

  /**
   * Writes the condition if it has changed. A lasting failure is written less and less often, because replicas that get
   * different results would otherwise overwrite each other without a pause.
   */
  async #writeCondition({ name, identity }: RemoteService, condition: APIServiceCondition): Promise<void> {
    const { store, clock } = this.#options;
    const conditionIn = (object: KubeObject | undefined): APIServiceCondition | undefined =>
      conditionOf(object as unknown as APIService | undefined, 'Available');
    const same = (known: APIServiceCondition | undefined): boolean =>
      known?.status === condition.status && known.reason === condition.reason && known.message === condition.message;
    const stored = conditionIn(await store.get(group, resource, '', name));
    const cause = `${condition.reason} ${identity}`;
    if (stored === undefined || this.#reported.get(name)?.cause !== cause) this.#reported.delete(name);
    const last = this.#reported.get(name);
    if (same(stored) || (last && clock.monotonicMs() < last.atMs + last.pauseMs)) return;
    await store.changeStatus(group, resource, '', name, (current) => {
      const known = conditionIn(current);
      if (same(known)) return current;
      const isTransition = known?.status !== condition.status;
      const lastTransitionTime = isTransition ? rfc3339(clock.nowMs()) : known.lastTransitionTime;
      const { conditions = [] } = (current['status'] ?? {}) as { conditions?: APIServiceCondition[] };
      const others = conditions.filter(({ type }) => type !== 'Available');
      return { ...current, status: { conditions: [...others, { ...condition, lastTransitionTime }] } };
    });
    const pauseMs = Math.min(reportPauseMsMax, last ? 2 * last.pauseMs : pollMs);
    if (condition.status === 'False') this.#reported.set(name, { cause, atMs: clock.monotonicMs(), pauseMs });
  }

  /** Returns the entries of available extension API servers for the OpenAPI v3 index. */
  openApiPaths(): Record<string, { serverRelativeURL: string }> {
    return Object.fromEntries(
      this.#remotes.all().flatMap(({ name, group, version }) => {
        const serverRelativeURL = this.#find(group, version) && this.#documents.get(name);
        return serverRelativeURL ? [[`apis/${group}/${version}`, { serverRelativeURL }]] : [];
      }),
    );
  }
}
