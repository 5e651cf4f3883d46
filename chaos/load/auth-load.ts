import { sleep } from '../../base/clock.ts';
import { messageOf } from '../../base/message-of.ts';
import type { Random } from '../../base/random.ts';
import { describeMember, storeUser } from '../../cluster/cluster.ts';
import type { ClusterUnderLoad } from '../cluster/chaos-cluster.ts';
import { StoreClient } from '../cluster/store-client.ts';
import { bytesOf } from '../../check/wire.ts';

const callTimeoutMs = 2000;
const setUpTimeoutMs = 30_000;
const roundPauseMs = 1000;
const user = { name: 'chaos', password: 'chaos' };
const readWrite = 2;

/** Turns the store's authentication on. Clients with the API servers' certificate keep all permissions. */
export async function enableAuth({ layout }: ClusterUnderLoad): Promise<void> {
  const client = new StoreClient(layout, layout.replicas[0]!);
  const call = (method: string, request: object): Promise<object> =>
    client.call(`Auth/${method}`, request, setUpTimeoutMs);
  try {
    for (const name of ['root', user.name]) await call('RoleAdd', { name });
    await call('UserAdd', user);
    await call('UserGrantRole', { user: user.name, role: user.name });
    for (const name of ['root', storeUser]) {
      await call('UserAdd', { name, options: { noPassword: true } });
      await call('UserGrantRole', { user: name, role: 'root' });
    }
    await call('AuthEnable', {});
  } finally {
    client.close();
  }
}

/**
 * Grants a user access to a key, and revokes it again. After each acknowledged change, the user writes or reads the key
 * at a random replica, which must already enforce the change. Each round has its own key, so a call that times out
 * cannot disturb later rounds.
 */
export class AuthLoadClient {
  readonly problems: string[] = [];
  /** the number of responses that were checked against the user's expected permissions */
  checked = 0;
  readonly #cluster: ClusterUnderLoad;
  readonly #random: Random;
  readonly #clients: readonly StoreClient[];
  #token: string | undefined;

  constructor(cluster: ClusterUnderLoad, random: Random) {
    this.#cluster = cluster;
    this.#random = random;
    this.#clients = cluster.layout.replicas.map((replica) => new StoreClient(cluster.layout, replica));
  }

  async run(stopping: AbortSignal): Promise<void> {
    for (let round = 1; !stopping.aborted; round++) {
      // if a change of permissions fails during a fault, the permissions are unknown, so abandon the round
      await this.#round(`auth/${round}`).catch(() => {});
      await sleep(roundPauseMs);
    }
    for (const client of this.#clients) client.close();
  }

  /** Checks at the end that all members have the same users and roles, and that authentication is still on. */
  async compareMembers(): Promise<string[]> {
    const { layout } = this.#cluster;
    const answers = layout.replicas.map((replica) => describeMember(layout, replica, setUpTimeoutMs).catch(() => []));
    const members = (await Promise.all(answers)).flat();
    const differs = ({ auth }: (typeof members)[number]): boolean =>
      !auth.enabled || members.some((other) => other.auth.revision === auth.revision && other.auth.hash !== auth.hash);
    return members
      .filter(differs)
      .map(
        ({ name, auth }) => `${name} has different users or roles, or authentication is off: ${JSON.stringify(auth)}`,
      );
  }

  #any(): StoreClient {
    return this.#clients[this.#random.below(this.#clients.length)]!;
  }

  async #round(name: string): Promise<void> {
    const key = bytesOf(name);
    this.#token ??= (await this.#any().call<{ token: string }>('Auth/Authenticate', user, callTimeoutMs)).token;
    const perm = { permType: readWrite, key };
    await this.#any().call('Auth/RoleGrantPermission', { name: user.name, perm }, callTimeoutMs);
    await this.#access(name, true);
    await this.#any().call('Auth/RoleRevokePermission', { role: user.name, key }, callTimeoutMs);
    await this.#access(name, false);
  }

  async #access(key: string, isGranted: boolean): Promise<void> {
    if (this.#token === undefined) return; // without a token, the certificate would grant all permissions
    const client = this.#any();
    const method = this.#random.below(2) === 0 ? 'KV/Put' : 'KV/Range';
    const error = await client
      .call(method, { key: bytesOf(key) }, callTimeoutMs, { token: this.#token })
      .then(() => undefined, messageOf);
    if (error?.includes('invalid auth token') === true) this.#token = undefined;
    if (error !== undefined && !error.includes('permission denied')) return;
    this.checked++;
    if (isGranted === (error === undefined)) return;
    const wrong = isGranted ? 'denied after the grant' : 'allowed after the revocation';
    this.problems.push(`${method} of ${key} at ${client.member} was ${wrong} had been acknowledged`);
  }
}
