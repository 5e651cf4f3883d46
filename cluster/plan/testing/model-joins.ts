/** Models joins, including repeated joins and joins with a used or expired token, a taken name, or a wrong clock. */
import type { Random } from '../../../base/random.ts';
import { UserError } from '../../../base/user-error.ts';
import { version } from '../../../base/version.ts';
import { type MachineTable, ownMachine } from '../../state/config/machine-table.ts';
import type { Invitation } from '../../link/token.ts';
import { checkResumesJoin, planAdmission, planJoin } from '../plan-join.ts';
import { ModelCommand } from './model-command.ts';
import { configOf, observeHost } from './model-views.ts';
import { type Host, Violation, type World, emptyReplica, isRemovedOrHalted } from './model-world.ts';

const hostsMax = 7;
const tokenLife = 30;

export class ModelJoins {
  readonly #world: World;
  readonly #random: Random;
  /** the last invitation of each inviter */
  readonly #invitations = new Map<Host, Invitation>();

  constructor(world: World, random: Random) {
    this.#world = world;
    this.#random = random;
  }

  /**
   * Runs `kuorum join` on a new machine, or repeats it on a machine that has already run it.
   * Returns the machine if it is admitted; the caller must then start it.
   */
  attempt(inviter: Host, trace: string[]): Host | undefined {
    const world = this.#world;
    if (
      world.hosts.length >= hostsMax ||
      inviter.replicas.length === 0 ||
      isRemovedOrHalted(inviter) ||
      !world.storeOf(inviter)
    )
      return undefined;
    const last = this.#sometimes() ? this.#invitations.get(inviter) : undefined;
    const invitation = last ?? { id: '', isReplica: !this.#sometimes(), untilMs: world.now + tokenLife };
    const key = (this.#sometimes() ? undefined : invitation.usedBy) ?? `n${world.newId()}`;
    try {
      const existing = world.hosts.find((host) => host.key === key && host.table !== undefined);
      if (existing === undefined) return this.#enter(inviter, invitation, key);
      checkResumesJoin({ key: inviter.key, isReplica: invitation.isReplica }, configOf(existing), key);
      return existing;
    } catch (error) {
      if (!(error instanceof UserError)) throw error;
      trace.push(`${key}: join by ${inviter.name} fails: ${error.message}`);
      return undefined;
    }
  }

  #sometimes(): boolean {
    return this.#random.below(4) === 0;
  }

  #enter(inviter: Host, invitation: Invitation, key: string): Host {
    const world = this.#world;
    const wish = { version, name: this.#sometimes() ? inviter.name : key, nodeCount: 0 };
    const admission = (table: MachineTable) =>
      planAdmission(key, wish, { invitation, nowMs: world.now, table, network: configOf(inviter).network });
    const hostIn = (table: MachineTable): Host => {
      const own = { ...table, own: key };
      const replicas = ownMachine(own)!.replicas.map((number) => emptyReplica(`replica-${number}`, 'joins'));
      return {
        name: key,
        key,
        table: own,
        replicas,
        isLinked: false,
        isHalted: false,
        side: inviter.side,
        servedAt: 0,
      };
    };
    const offer = admission(inviter.table!);
    const offered = hostIn(offer.table);
    const clockMs = this.#random.below(8) === 0 ? 3_600_000 : 0;
    const steps = planJoin({
      config: configOf(offered),
      machine: { ...observeHost(offered), stored: undefined, places: 0, hasStarted: false },
      times: [0, clockMs, clockMs],
      hosts: [],
      takenPorts: [],
      ownKeys: {},
      invitersKeys: {},
    });
    if (steps.some((step) => step.do === 'add-learner') !== invitation.isReplica) {
      throw new Violation(
        2,
        `the dry run of the join of ${key} lists the steps for the wrong role (replica or worker)`,
      );
    }
    const table = new ModelCommand(world, inviter, () => []).changeTable((now) => admission(now).table);
    if (clockMs > 0 || (invitation.usedBy ?? key) !== key || world.now >= invitation.untilMs) {
      throw new Violation(2, `${key} was added to the table, although its clock or its token is wrong`);
    }
    const taken = table.machines.flatMap(({ name, replicas }) => [name, ...replicas]);
    if (new Set(taken).size < taken.length) throw new Violation(1, `${key} reuses another machine's name or replica`);
    this.#invitations.set(inviter, offer.used);
    const host = hostIn(table);
    world.hosts.push(host);
    return host;
  }
}
