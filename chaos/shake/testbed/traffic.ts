import { decodeObject, hasProtobufPrefix } from '../../../api/codec/protobuf.ts';
import { allKinds } from '../../../api/kinds/all-kinds.ts';
import type { KubeObject } from '../../../client/types.ts';
import { isLock, kindOf, namedOf } from '../judge/state.ts';
import type { OperatorAction, Named, Write } from '../run.ts';
import type { Step } from '../steps.ts';
import { deletersOf, isDeletion } from './deleters.ts';
import type { Change, History } from './history.ts';
import type { Answer, Request } from './proxy.ts';

/** A write whose effect is not known yet. */
export type Attempt = Omit<Write, 'kind' | 'paths'> & {
  /** the store key of the written object; undefined if the object does not exist */
  readonly key: string | undefined;
};

const writingVerbs = new Set(['create', 'update', 'patch', 'delete', 'deletecollection']);
/** Resources to ignore, because their objects are either never stored (reviews) or not compared between runs. */
const sideResources = /^(events(\.events\.k8s\.io)?|.*\.(authentication|authorization)\.k8s\.io|.*kopfpeerings\..*)$/;
/** The maximum number of distinct requests that are remembered. */
const requestsMax = 10_000;
const failedRequestsMax = 200;

function objectIn(body: Buffer): KubeObject & { readonly message?: string } {
  try {
    return (hasProtobufPrefix(body) ? decodeObject(body) : JSON.parse(body.toString())) ?? {};
  } catch {
    // the body is YAML. Such requests have the object's name in their path, so the body is not needed
    return {};
  }
}

export function isKeyOf(key: string, { resource, group }: Pick<Request['info'], 'resource' | 'group'>): boolean {
  const builtIn = allKinds.find(({ info }) => info.resource === resource && info.group === group);
  return key.startsWith(`/registry/${builtIn?.storage ?? `${group}/${resource}`}/`);
}

/** True for answers that a correct operator routinely gets: a conflict, or an object that does not exist. */
function isExpected({ verb }: Request['info'], code: number, message: string): boolean {
  const isMissingObject = code === 404 && verb !== 'create' && message.endsWith(' not found');
  return code < 400 || code === 409 || code === 410 || isMissingObject;
}

function actOf({ before, after, paths }: Change, isOperators: boolean): OperatorAction['what'] | undefined {
  const kind = kindOf(after ?? before ?? {});
  if (before === undefined) return kind === 'Job' && isOperators ? 'created' : undefined;
  const isDeleted = isDeletion({ before, after });
  // ignore deletions of objects with generated names (which end in `*`): removing a surplus one is harmless
  if (isDeleted && namedOf(before).name.endsWith('*')) return undefined;
  if (isDeleted) return isOperators || kind === 'PersistentVolumeClaim' ? 'deleted' : undefined;
  const { data = {} } = before as { data?: object };
  // ignore Secret entries with certificates or private keys, because operators generate new ones at each start
  const isKey = (path: string): boolean =>
    /^data\.(?!.*\.(crt|key|pem)$)/.test(path) && Object.hasOwn(data, path.slice(5));
  return kind === 'Secret' && paths.some(isKey) ? 'rekeyed' : undefined;
}

/** The operator's requests and writes in one run. */
export class Traffic {
  step = 0;
  readonly writes: Write[] = [];
  /** the resources that the operator has listed at resourceVersion 0 */
  readonly oldLists = new Set<string>();
  readonly watches = new Set<string>();
  /** the name and namespace of each of the operator's leader election locks */
  readonly locks = new Map<string, readonly [string, string]>();
  /** writes that have failed, and not succeeded since */
  readonly failedWrites = new Set<string>();
  /** see `Run.failedRequests` */
  readonly failedRequests = new Set<string>();
  /** how many requests had a verb and path not seen since `forgetRequests`, and how many repeated one */
  readonly counts = { new: 0, repeated: 0 };
  /** such as `get /version` */
  lastRequest: string | undefined;
  readonly #history: History;
  /** the error of each refused request; undefined for a read refused only once, which may just test a permission */
  readonly #refusals = new Map<string, string | undefined>();
  readonly #seen = new Set<string>();
  readonly #own = new WeakSet<Change>();
  /** for each step, the index of its first change in `#history.changes` */
  readonly #starts = [0];

  constructor(history: History) {
    this.#history = history;
  }

  beginStep(step: number): void {
    this.step = step;
    this.#starts[step] = this.#history.changes.length;
  }

  changesOf(step: number): Change[] {
    return this.#history.changes.slice(this.#starts[step] ?? Infinity, this.#starts[step + 1]);
  }

  get acts(): OperatorAction[] {
    return this.#starts.flatMap((_, step) =>
      this.changesOf(step).flatMap((change) => {
        const what = actOf(change, this.#own.has(change));
        return what === undefined ? [] : [{ ...namedOf(change.after ?? change.before!), step, what }];
      }),
    );
  }

  /** Returns who deleted each object, keyed by the revision of the deletion. */
  deleters(steps: readonly Step[]): Map<number, string> {
    const changes = this.#starts.flatMap((_, step) =>
      this.changesOf(step).map((change) => ({ ...change, isOperators: this.#own.has(change), step: steps[step - 1] })),
    );
    return deletersOf(changes);
  }

  /** Requests that the API has refused and that have not succeeded since. Reads count only after a second refusal. */
  get refusals(): string[] {
    return [...this.#refusals.values()].flatMap((text) => text ?? []);
  }

  get created(): Named[] {
    return this.#history.changes.flatMap(({ before, after }) => (before === undefined ? [namedOf(after!)] : []));
  }

  /** True if the operator has sent a resource request since `forgetRequests`. */
  get hasAsked(): boolean {
    return this.#seen.has('objects');
  }

  forgetRequests(): void {
    this.#seen.clear();
  }

  noteRequest(request: Request): void {
    const { info, resource, url } = request;
    const id = `${info.verb} ${info.path}`;
    this.lastRequest = id;
    if (this.#isBackground(request)) return;
    this.counts[this.#seen.has(id) ? 'repeated' : 'new']++;
    if (this.#seen.size < requestsMax) this.#seen.add(id);
    if (info.isResourceRequest) this.#seen.add('objects');
    if (info.verb === 'watch') this.watches.add(resource);
    if (info.verb === 'list' && url.searchParams.get('resourceVersion') === '0') this.oldLists.add(resource);
  }

  noteFailure(text: string): void {
    if (this.failedRequests.size < failedRequestsMax) this.failedRequests.add(text.trimEnd().slice(0, 400));
  }

  noteAnswer({ info, resource }: Request, { code, body }: Answer, attempt: Attempt | undefined): void {
    const id = `${info.verb} ${info.path}`;
    const message = code < 400 ? '' : (objectIn(body).message ?? '');
    if (!isExpected(info, code, message)) this.noteFailure(`${id}: ${code} ${message}`);
    if (sideResources.test(resource)) return;
    const isWrite = writingVerbs.has(info.verb);
    if (attempt) this.failedWrites[code >= 400 && code !== 404 ? 'add' : 'delete'](`${id} ${attempt.name}`);
    const isWrong = [400, 405, 415, 422].includes(code) || code >= 500 || (code === 404 && info.verb === 'create');
    if (code < 300) this.#refusals.delete(id);
    else if (([401, 403].includes(code) || (isWrite && isWrong)) && this.#refusals.size < requestsMax) {
      const counts = isWrite || this.#refusals.has(id);
      this.#refusals.set(id, counts ? `${id}: ${code} ${message}` : undefined);
    }
  }

  /** Describes a write at which a fault can be injected. Returns undefined for any other request. */
  attemptOf(request: Request): Attempt | undefined {
    const { info, resource, url, body } = request;
    const { verb, subresource } = info;
    if (!writingVerbs.has(verb) || subresource === 'token' || url.searchParams.has('dryRun')) return undefined;
    if (this.#isBackground(request)) return undefined;
    const sent = objectIn(body) as KubeObject & { preconditions?: { resourceVersion?: string } };
    // a Namespace is cluster-scoped, although the request info repeats its name in `namespace`
    const namespace = info.resource === 'namespaces' ? '' : info.namespace;
    const [key, stored] = this.#history.named(info.name, namespace).find(([one]) => isKeyOf(one, info)) ?? [];
    const name = namedOf(stored ?? (info.name === '' ? sent : { metadata: { name: info.name } })).name;
    const isConditional = key !== undefined && Boolean((sent.preconditions ?? sent.metadata)?.resourceVersion);
    return { step: this.step, verb, resource, subresource, namespace, name, isConditional, key };
  }

  /** Forwards a write to the API server. `hasChanged` is false if the write failed or changed only timestamps. */
  async write({ info }: Request, attempt: Attempt, forward: () => Promise<Answer>) {
    const from = this.#history.changes.length;
    const answer = await forward();
    if (answer.code >= 300) return { answer, hasChanged: false };
    await this.#history.catchUp();
    const changes = this.#history.changes.slice(from).filter(({ key, before, after }) => {
      const { name, namespace } = namedOf(after ?? before!);
      const isNamed = name === attempt.name || (info.verb === 'deletecollection' && attempt.name === '');
      return isKeyOf(key, info) && isNamed && namespace === attempt.namespace;
    });
    for (const change of changes) this.#own.add(change);
    const [first] = changes;
    if (first === undefined) return { answer, hasChanged: false };
    // if the object is gone, this update has deleted it by removing its last finalizer
    const paths = first.after === undefined ? ['metadata.finalizers'] : first.paths;
    this.writes.push({ ...attempt, kind: kindOf(first.after ?? first.before!), paths });
    return { answer, hasChanged: true };
  }

  /** True for requests that continue even while the operator is idle: events, reviews and leader election. */
  #isBackground({ info, resource, body }: Request): boolean {
    if (sideResources.test(resource)) return true;
    if (!['leases.coordination.k8s.io', 'configmaps', 'endpoints'].includes(resource)) return false;
    const sent = objectIn(body);
    const name = info.name || (sent.metadata?.name ?? '');
    const isAboutLock = info.resource === 'leases' || isLock(sent) || this.#history.isLockNamed(name, info.namespace);
    if (isAboutLock && writingVerbs.has(info.verb)) this.locks.set(`${info.namespace}/${name}`, [name, info.namespace]);
    return isAboutLock;
  }
}
