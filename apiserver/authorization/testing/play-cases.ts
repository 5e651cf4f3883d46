/** Sends random requests to an API server, ours or the real one, and returns its authorization verdicts. */
import { once } from 'node:events';
import { connect, type ClientHttp2Session, type IncomingHttpHeaders } from 'node:http2';
import { text } from 'node:stream/consumers';
import type { KubeObject } from '../../../api/meta/kube-object.ts';
import type { UserInfo } from '../../../api/types/authentication-v1.ts';
import type { RoleBinding } from '../../../api/types/rbac-v1.ts';
import { seededRandom } from '../../../base/random.ts';
import { eventually } from '../../../testing/eventually.ts';
import {
  clients,
  Dice,
  names,
  namespaces,
  randomPolicy,
  rbacCollection,
  rbacObject,
  roleRefOf,
} from './random-policy.ts';
import { accessReview, randomCase, type Call, type Case } from './random-requests.ts';

export const casesPerSeed = 50;

/** The file with the real server's verdicts: one line per seed, starting with seed 1. */
export const recordedFile = new URL('verdicts.txt', import.meta.url);
export const recordedSeeds = 16;

export function casesOf(seed: number): { policy: KubeObject[]; cases: Case[] } {
  const dice = new Dice(seededRandom(seed));
  const policy = randomPolicy(dice);
  return { policy, cases: Array.from({ length: casesPerSeed }, () => randomCase(dice, policy)) };
}

const tokenOf = (client: string, seed: number): string =>
  client === 'admin' ? client : `${seed}-${client.replaceAll(':', '-')}`;

/** Returns the text of --token-auth-file. Uids differ by seed, as Kubernetes caches impersonation checks per user. */
export function tokenFile(seeds: readonly number[]): string {
  const linesOf = (seed: number): string[] =>
    Object.entries(clients).map(([name, groups]) => `${tokenOf(name, seed)},${name},${seed},"${groups.join(',')}"`);
  return ['admin,admin,0,system:masters', ...seeds.flatMap(linesOf), ''].join('\n');
}

interface HttpResult {
  readonly code: number;
  readonly body: string;
}

/** Reduces a response to a verdict: its status code, an access review's result, or the impersonated identity. */
function verdictOf({ path }: Call, { code, body }: HttpResult): string {
  // on non-resource paths, the two servers accept different methods, so we only compare whether access is allowed
  if (code !== 403 && !/^\/apis?\/.*v1\//.test(path)) return code === 400 ? '400' : 'yes';
  if (code !== 201 || !path.endsWith('reviews')) return String(code);
  const { status } = JSON.parse(body) as { status: { allowed?: boolean; userInfo?: UserInfo } };
  if (status.userInfo === undefined) return status.allowed === true ? 'yes' : 'no';
  const { username, uid, groups, extra = {} } = status.userInfo;
  return [username, uid, groups, Object.entries(extra)].join('|').replaceAll('system:', ':');
}

export class CasePlayer {
  readonly #session: ClientHttp2Session;

  constructor(url: string, ca: string) {
    this.#session = connect(url, { ca });
  }

  close(): void {
    this.#session.destroy();
  }

  /** Creates the objects that the generated requests refer to. */
  async prepare(): Promise<void> {
    const create = (path: string, name: string, spec?: object): Promise<string> =>
      this.#must({ method: 'POST', path, body: { metadata: { name }, spec } });
    const pod = { containers: [{ name: 'c', image: 'none' }], automountServiceAccountToken: false };
    const labels = { app: 'x' };
    const deployment = { selector: { matchLabels: labels }, template: { metadata: { labels }, spec: pod } };
    for (const name of names) await create('/api/v1/nodes', name);
    for (const namespace of namespaces) {
      const core = `/api/v1/namespaces/${namespace}`;
      await create('/api/v1/namespaces', namespace);
      await create(`${core}/serviceaccounts`, 'default');
      for (const name of names) {
        await create(`${core}/configmaps`, name);
        await create(`${core}/pods`, name, { ...pod, nodeName: name, volumes: [{ name, configMap: { name } }] });
        await create(`/apis/apps/v1/namespaces/${namespace}/deployments`, name, deployment);
      }
    }
  }

  async verdicts(seed: number): Promise<string[]> {
    const { policy, cases } = casesOf(seed);
    await Promise.all(policy.map((object) => this.#put(object)));
    await Promise.all(['', 'a'].map((namespace) => this.#awaitCaches(namespace, seed)));
    const verdicts: string[] = [];
    // each client sends its requests in order, because an impersonation check can depend on the previous request
    const play = async (client: string): Promise<void> => {
      for (const [i, each] of cases.entries()) {
        if (each.client === client) verdicts[i] = verdictOf(each, await this.#send(each, tokenOf(client, seed)));
      }
    };
    await Promise.all(['admin', ...Object.keys(clients)].map(play));
    return verdicts;
  }

  /**
   * Waits until the policy is in effect. It writes a marker role and binding, and waits until they grant access.
   * Authorizers see the changes of each kind in order, so all earlier writes are then in effect too.
   */
  async #awaitCaches(namespace: string, seed: number): Promise<void> {
    const kind = namespace === '' ? 'ClusterRole' : 'Role';
    const mark = `mark-${kind}-${seed}`;
    const rules = [{ verbs: [mark], apiGroups: [''], resources: ['pods'] }];
    const subjects = [{ kind: 'User', name: mark }];
    await this.#put(rbacObject(kind, namespace, 'mark', { rules }));
    await this.#put(
      rbacObject(`${kind}Binding`, namespace, 'mark', { roleRef: roleRefOf(namespace, 'mark'), subjects }),
    );
    const review = accessReview({ user: mark, resourceAttributes: { verb: mark, resource: 'pods', namespace } });
    await eventually('the policy is in effect', async () => (await this.#must(review)) === 'yes');
  }

  #put(body: KubeObject): Promise<string> {
    const { namespace = '', name = '' } = body.metadata ?? {};
    return this.#must({ method: 'PUT', path: `${rbacCollection(body.kind ?? '', namespace)}/${name}`, body });
  }

  async #must(call: Call): Promise<string> {
    const answer = await this.#send(call, 'admin');
    if (answer.code >= 300) throw new Error(`${call.method} ${call.path}: ${answer.body}`);
    return verdictOf(call, answer);
  }

  async #send({ method, path, body, headers }: Call, token: string): Promise<HttpResult> {
    const head = { ':method': method, ':path': path, authorization: `Bearer ${token}` };
    const stream = this.#session.request(
      { ...head, 'content-type': 'application/json', ...headers },
      { endStream: body === undefined },
    );
    if (body !== undefined) stream.end(JSON.stringify(body));
    const [answer] = (await once(stream, 'response')) as [IncomingHttpHeaders];
    const code = Number(answer[':status']);
    if (method !== 'GET' || code !== 200) return { code, body: await text(stream) };
    stream.destroy(); // the request may be a watch, whose body never ends
    return { code, body: '' };
  }
}

/**
 * True for a known difference: both servers refuse a PUT of a binding to a missing role, but with different codes,
 * because they run their checks in a different order (see divergence.md).
 */
const isKnownDifference = ({ method, body }: Case, ours?: string, real?: string): boolean =>
  method === 'PUT' && ours === '403' && real === '404' && (body as Partial<RoleBinding>).roleRef?.name === 'missing';

/** Describes the cases with different verdicts. */
export const differences = (seed: number, ours: readonly string[], real: readonly string[]): string[] =>
  casesOf(seed).cases.flatMap((each, i) =>
    ours[i] === real[i] || isKnownDifference(each, ours[i], real[i])
      ? []
      : [`seed ${seed}, case ${i}: ${ours[i]} instead of ${real[i]} for ${JSON.stringify(each)}`],
  );
