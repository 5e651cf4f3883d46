import t from 'tap';
import { inMacroTask } from './microtasks.ts';
import { createSimulator } from './simulator.ts';
import type { SimCallError, Simulator } from './types.ts';

const b = (text: string): Uint8Array => new Uint8Array(Buffer.from(text));
const seeds = 2;
const roundsMin = 8;
const faultsForMs = 40_000;
const limitMs = 600_000;
const useEveryMs = 40;
/** a proposal that is still unanswered after this time will never be applied; see requestTimeoutBaseMs */
const forgottenAfterMs = 12_000;
const denied = 'etcdserver: permission denied';
const stale = new Set(['etcdserver: invalid auth token', 'etcdserver: revision of auth store is old']);
/** these errors mean that an earlier attempt has already made the change */
const already = new Set([
  'etcdserver: user name already exists',
  'etcdserver: role name already exists',
  'etcdserver: role is not granted to the user',
]);

interface Told {
  granted: number;
  permitted: number;
  denied: number;
  problems: string[];
}

/** A client that calls random members, and authenticates again whenever its token is rejected. */
class Person {
  readonly #sim: Simulator;
  readonly #name: string;
  #token: string | undefined;

  constructor(sim: Simulator, name: string) {
    this.#sim = sim;
    this.#name = name;
  }

  /** returns 'done', or the reason for the failure */
  async call(method: string, request: object): Promise<string> {
    for (;;) {
      try {
        const client = this.#sim.client(this.#name);
        const place = this.#sim.random(`places of ${this.#name}`).below(3);
        if (this.#token === undefined && this.#name !== '') {
          const who = { name: this.#name, password: `pw ${this.#name}` };
          this.#token = (await client.call<{ token: string }>(place, 'Auth/Authenticate', who)).token;
        }
        await client.call(place, method, request, { metadata: { token: this.#token ?? '' } });
        return 'done';
      } catch (error) {
        const { message } = error as SimCallError;
        if (!stale.has(message)) return message;
        this.#token = undefined;
      }
    }
  }

  /** retries until the change is known to be applied */
  async insist(method: string, request: object): Promise<void> {
    for (;;) {
      const said = await this.call(method, request);
      if (said === 'done' || already.has(said)) return;
      await this.#sim.sleep(forgottenAfterMs);
    }
  }
}

/** Repeatedly grants and revokes user u's permission for key k, while u tries to use it. */
async function workload(sim: Simulator, told: Told, over: () => boolean): Promise<void> {
  const setUp = new Person(sim, '');
  const user = (name: string) => ({ name, password: `pw ${name}` });
  await setUp.insist('Auth/UserAdd', user('root'));
  await setUp.insist('Auth/UserGrantRole', { user: 'root', role: 'root' });
  await setUp.insist('Auth/UserAdd', user('u'));
  await setUp.insist('Auth/RoleAdd', { name: 'r' });
  await setUp.insist('Auth/RoleGrantPermission', { name: 'r', perm: { permType: 2, key: b('k') } });
  await setUp.insist('Auth/AuthEnable', {});
  const root = new Person(sim, 'root');
  const state = { right: false, epoch: 0, over: false };
  const use = async (n: number): Promise<void> => {
    const u = new Person(sim, 'u');
    for (let i = 0; !state.over; i++) {
      await sim.sleep(useEveryMs);
      const { right, epoch } = state;
      const key = i % 7 === 6 ? 'x' : 'k';
      const nested = { success: [{ requestTxn: { success: [{ requestPut: { key: b(key) } }] } }] };
      const reads = i % 3 === 0;
      const method = reads ? 'KV/Range' : 'KV/Txn';
      const said = await u.call(method, reads ? { key: b(key) } : nested);
      if (said === denied) told.denied++;
      if (said !== 'done') continue;
      told.permitted++;
      if (key === 'x') told.problems.push(`${method} of x by client ${n}`);
      if (!right && state.epoch === epoch)
        told.problems.push(`${method} of k at ${sim.nowMs}, after the permission was revoked`);
    }
  };
  const users = [1, 2].map(use);
  while (told.granted < roundsMin || !over()) {
    state.right = true; // from now on the permission may be in effect
    state.epoch++;
    await root.insist('Auth/UserGrantRole', { user: 'u', role: 'r' });
    told.granted++;
    await sim.sleep(500);
    await root.insist('Auth/UserRevokeRole', { name: 'u', role: 'r' });
    state.right = false;
    state.epoch++;
    await sim.sleep(500);
  }
  state.over = true;
  await Promise.all(users);
}

/** Kills, pauses and partitions members, and brings them back. */
function disturb(sim: Simulator): void {
  const random = sim.random('faults');
  const { cluster, network } = sim;
  for (let atMs = 2000; atMs < faultsForMs; atMs += 3000 + random.below(4000)) {
    const place = random.below(3);
    const kind = random.below(4);
    sim.after(atMs, () => {
      if (kind === 0) cluster.crash(place, { kind: 'power' });
      else if (kind === 1) cluster.crash(place, { kind: 'process' });
      else if (kind === 2) cluster.pause(place);
      else
        network.partition(
          [place],
          [0, 1, 2].filter((other) => other !== place),
        );
    });
    sim.after(atMs + 1500 + random.below(1500), () => {
      network.heal();
      cluster.resume(place);
      cluster.start(place);
    });
  }
}

for (let seed = 1; seed <= seeds; seed++) {
  void t.test(`seed ${seed}: a revoked permission cannot be used, despite crashes and partitions`, async (t) => {
    await inMacroTask(() => {
      const sim = createSimulator({ seed, members: 3 });
      sim.cluster.startAll();
      disturb(sim);
      const told: Told = { granted: 0, permitted: 0, denied: 0, problems: [] };
      const end = { reached: false };
      void workload(sim, told, () => sim.nowMs > faultsForMs + 5000).then(() => (end.reached = true));
      t.ok(
        sim.runUntil(() => end.reached, limitMs),
        'the workload finishes after the faults',
      );
      t.strictSame([told.problems, sim.failures], [[], []]);
      t.ok(told.granted >= roundsMin && told.permitted > 0 && told.denied > 0, JSON.stringify(told));
      const same = (): boolean => {
        const states = [0, 1, 2].map((place) => sim.cluster.stateOf(place));
        return (
          new Set(states.map((state) => `${state?.appliedIndex} ${state?.hash}`)).size === 1 && states[0] !== undefined
        );
      };
      t.ok(sim.runUntil(same, 30_000), 'all members converge on the same users, roles and keys');
    });
  });
}
