/**
 * Plans every change of the store's membership. Requests come from commands, and from the link process that connects a
 * machine to the others. The functions here have no side effects.
 */
import { UserError } from '../../base/user-error.ts';
import { isVoting, ownMachine, type Machine, type Machines, replicaNamesOf } from '../state/config/machine-table.ts';
import { pausedText } from '../state/layout/component-names.ts';
import { answerOf, type RemoteResult } from '../link/remote-result.ts';
import { healingObstacle, type MemberView } from '../members/healing-obstacle.ts';
import type { ReplicaRoles } from '../members/replica-roles.ts';
import { nextVoterChange, withoutMachine } from '../members/table-changes.ts';
import type { Step } from './steps/steps.ts';

export type MemberRequest =
  | { readonly do: 'add' | 'promote' | 'remove' | 'replace'; readonly replica: string }
  | { readonly do: 'remove-machine'; readonly key: string }
  /**
   * `tidy` reconciles the store's members with the table of machines, and `choose-voters` keeps the number of voting
   * machines odd
   */
  | { readonly do: 'heal' | 'tidy' | 'choose-voters' };

export interface StoreMember {
  /** the replica's name; for a member that another tool has added, its own name or URL */
  readonly name: string;
  readonly isLearner: boolean;
  readonly hasStarted: boolean;
}

/** The members of the store, as one machine sees them. */
export interface ObservedMembers {
  /** the member list, as confirmed by a quorum of the store */
  readonly members: readonly StoreMember[];
  /** each member's status, by name. Members that other tools have added have the state `not asked` */
  readonly views: Readonly<Record<string, RemoteResult<MemberView>>>;
  /** the replicas that are joining, leaving or removed. For other machines, only the leaving ones are listed */
  readonly roles: ReplicaRoles;
  /** this machine's replicas whose data is damaged, each mapped to the cause of the damage */
  readonly damaged: Readonly<Record<string, string>>;
  /** for each of this machine's replicas whose folder has a dangling symlink, a message that names the link */
  readonly danglingLinks: Readonly<Record<string, string | undefined>>;
  /** this machine's replicas whose healing is unfinished */
  readonly healing: readonly string[];
  /** this machine's replicas that are paused */
  readonly paused: readonly string[];
  /** the table of machines, at least as recent as `members`; undefined if the cluster runs on a single machine */
  readonly table: Machines | undefined;
  /** the keys of the machines that are reachable */
  readonly answering: readonly string[];
}

const refusal = (why: string): UserError => new UserError(`Nothing was changed: ${why}`);

const memberIn = ({ members }: ObservedMembers, name: string) => members.find((member) => member.name === name);
const votersIn = ({ members }: ObservedMembers): string[] =>
  members.filter(({ isLearner }) => !isLearner).map(({ name }) => name);

/** A member whose status was not queried counts as up. If that is wrong, the store itself refuses an unsafe change. */
function isDown({ views }: ObservedMembers, name: string): boolean {
  const view = answerOf(views[name]);
  if (view === undefined) return views[name]?.state === 'no answer';
  return view.errors.some((error) => error.includes('no leader'));
}

function startAdvice({ table, paused, views, answering }: ObservedMembers, down: readonly string[]): string {
  const resume = down.filter((name) => paused.includes(name)).map(pausedText);
  const cutOff = down.filter((name) => answerOf(views[name]) !== undefined);
  const connect = cutOff.map((name) => `${name} runs, but does not reach the leader. Check its network`);
  const names = down.filter((name) => !paused.includes(name) && !cutOff.includes(name));
  const machines = table?.machines.filter((machine) => replicaNamesOf(machine).some((name) => names.includes(name)));
  const start = `First start ${names.join(', ')} with \`kuorum up\`${machines ? ` on ${machines.map(({ name }) => name).join(', ')}` : ''}`;
  const isSilent = machines?.some(({ key }) => !answering.includes(key)) === true;
  const network = isSilent ? ['If Kuorum already runs there, check the network between the machines'] : [];
  return [...resume, ...connect, ...(names.length > 0 ? [start] : []), ...network].join('. ');
}

/**
 * Sorts `leaving` so that replicas that are down come first.
 * Throws unless the healthy voters stay a majority after each removal.
 */
function orderOfRemoval(observed: ObservedMembers, leaving: readonly string[]): string[] {
  const order = leaving.toSorted((a, b) => Number(isDown(observed, b)) - Number(isDown(observed, a)));
  let voters = votersIn(observed);
  for (const name of order.filter((each) => voters.includes(each))) {
    voters = voters.filter((each) => each !== name);
    if (voters.length === 0) throw refusal(`${name} is the only replica that votes, and the store needs one`);
    const down = voters.filter((each) => isDown(observed, each));
    if (down.length >= voters.length / 2) {
      throw refusal(`without ${name}, the healthy replicas would not form a majority. ${startAdvice(observed, down)}`);
    }
  }
  // refuse if all remaining voters are leaving, because no API server would be left: a leaving replica keeps its API
  // server stopped until its member has been replaced
  if (order.length > 0 && voters.every((name) => observed.roles[name] === 'leaves')) {
    throw refusal(
      `the replacement of ${voters.join(', ')} was interrupted. First finish it with \`kuorum up\` on its machine`,
    );
  }
  return order;
}

/** Returns the steps that turn a non-voting replica into a voter. Throws if a new member could not join. */
function admit(observed: ObservedMembers, replica: string, isNew: boolean): Step[] {
  const down = votersIn(observed).filter((name) => name !== replica && isDown(observed, name));
  if (isNew && down.length > 0) {
    throw refusal(`the store accepts no new member while an existing member is down. ${startAdvice(observed, down)}`);
  }
  // a new member starts only if its --initial-cluster lists all members
  const foreign = observed.members.find(({ name }) => observed.views[name]?.state === 'not asked');
  if (foreign !== undefined && (isNew || replica in observed.damaged || !memberIn(observed, replica)?.hasStarted)) {
    throw new UserError(
      `${replica} cannot join while the store has the member ${foreign.name}, which is not a replica. Remove that member with \`etcdctl member remove\``,
    );
  }
  return [
    { do: 'add-learner', replica },
    { do: 'promote', replicas: [replica] },
  ];
}

function handOver(observed: ObservedMembers, from: readonly string[]): Step[] {
  const voters = votersIn(observed);
  const to = voters.filter((name) => !from.includes(name) && !isDown(observed, name));
  return from.some((name) => voters.includes(name)) ? [{ do: 'hand-over', from, to }] : [];
}

function remove(observed: ObservedMembers, replica: string, next: 'joins' | 'removed'): Step[] {
  orderOfRemoval(observed, [replica]); // throws if the removal would cost the majority
  const leads = answerOf(observed.views[replica])?.role === 'leader';
  return [...(leads ? handOver(observed, [replica]) : []), { do: 'remove', replica, data: 'set-aside', next }];
}

function add(observed: ObservedMembers, replica: string): Step[] {
  const member = memberIn(observed, replica);
  const role = observed.roles[replica];
  if (member?.isLearner === false && role === undefined) {
    throw new UserError(`${replica} is already a member; see \`kuorum member list\``);
  }
  // a former member's data cannot be reused, so first remove that member and set its data aside
  const hasOldData = role === 'leaves' || replica in observed.damaged || (member === undefined && role === undefined);
  return [
    ...(hasOldData ? remove(observed, replica, 'joins') : []),
    ...admit(observed, replica, hasOldData || !member),
  ];
}

function promote(observed: ObservedMembers, replica: string): Step[] {
  const member = memberIn(observed, replica);
  if (member === undefined)
    throw new UserError(`${replica} is not a member. Add it with \`kuorum member add ${replica}\``);
  if (!member.isLearner) return [];
  if (isDown(observed, replica))
    throw refusal(`${replica} is not running. \`kuorum member add ${replica}\` starts and promotes it`);
  return [{ do: 'promote', replicas: [replica] }];
}

/**
 * Removes all damaged members first. Then their replicas rejoin one after another, because older versions of Kuorum
 * allow only one learner at a time.
 */
function heal(observed: ObservedMembers): Step[] {
  const { damaged, healing, views } = observed;
  const all = [...new Set([...healing, ...Object.keys(damaged)])];
  const hasBegun = (name: string): boolean => !(name in damaged) && memberIn(observed, name) !== undefined;
  const obstacle = all.every(hasBegun)
    ? undefined
    : healingObstacle(
        Object.values(views).flatMap((view) => answerOf(view) ?? []),
        all,
      );
  if (obstacle !== undefined) throw new UserError(obstacle);
  return [
    ...Object.entries(damaged).map(([replica, damage]): Step => ({
      do: 'remove',
      replica,
      data: 'set-aside',
      next: 'joins',
      damage,
    })),
    ...all
      .toSorted((a, b) => Number(hasBegun(b)) - Number(hasBegun(a)))
      .flatMap((name) => admit(observed, name, false)),
  ];
}

const removeElsewhere = (replica: string): Step => ({ do: 'remove', replica, data: 'elsewhere', next: 'gone' });

/**
 * Removes the machine's members from the store before it removes the machine from the table, because the store may need
 * the votes of those members to commit their removal.
 */
function removeMachine(observed: ObservedMembers, table: Machines, key: string): Step[] {
  const gone = table.machines.find((machine) => machine.key === key);
  if (gone === undefined) return [{ do: 'remove-nodes' }];
  withoutMachine(table, key); // throws if the machine has the last voters
  const leaving = orderOfRemoval(observed, replicaNamesOf(gone)).filter((name) => memberIn(observed, name));
  return [
    ...handOver(observed, leaving),
    ...leaving.map(removeElsewhere),
    { do: 'drop-machine', machine: gone },
    { do: 'remove-nodes' },
  ];
}

function tidy(observed: ObservedMembers, { machines }: Machines): Step[] {
  const known = machines.flatMap(replicaNamesOf);
  const left = observed.members
    .map(({ name }) => name)
    .filter((name) => /^replica-\d$/.test(name) && !known.includes(name));
  // after an interrupted promotion, a machine may vote in the store while the table still lists it as a learner
  const promoted = machines.filter(
    (each) => each.isLearner && replicaNamesOf(each).some((name) => votersIn(observed).includes(name)),
  );
  const record: Step = { do: 'change-machines', machines: promoted, change: { isLearner: false } };
  return [...orderOfRemoval(observed, left).map(removeElsewhere), ...(promoted.length > 0 ? [record] : [])];
}

/**
 * Removes all but one of this machine's replicas, because losing a machine with several votes could cost the majority.
 */
function keepOneReplica(observed: ObservedMembers, own: Machine): Step[] {
  const voters = votersIn(observed);
  const kept = replicaNamesOf(own).find(
    (name) => !observed.roles[name] && voters.includes(name) && !isDown(observed, name),
  );
  if (kept === undefined) return [];
  const leaving = orderOfRemoval(
    observed,
    replicaNamesOf(own).filter((name) => name !== kept),
  );
  return [
    ...handOver(observed, leaving),
    ...leaving.map((replica): Step => ({ do: 'remove', replica, data: 'delete', next: 'gone' })),
    {
      do: 'change-machines',
      machines: [own],
      change: { replicas: own.replicas.filter((n) => `replica-${n}` === kept) },
    },
  ];
}

function chooseVoters(observed: ObservedMembers, table: Machines): Step[] {
  // a machine that is still joining may not have started its replica yet, and must not hold up the other learners
  const runs = (name: string): boolean => memberIn(observed, name)?.hasStarted === true && !isDown(observed, name);
  const change = nextVoterChange(
    table,
    (machine) =>
      observed.answering.includes(machine.key) && (!machine.isLearner || replicaNamesOf(machine).every(runs)),
  );
  if (change === undefined || change.by !== ownMachine(table)) return [];
  if (change.do === 'keep-one') return keepOneReplica(observed, change.by);
  const replicas = change.machines.flatMap(replicaNamesOf);
  return [
    { do: 'promote', replicas, isChosen: true },
    { do: 'change-machines', machines: change.machines, change: { isLearner: false } },
  ];
}

/**
 * Returns the steps that carry out the request.
 * If the steps would harm the cluster, throws a UserError that says why and what to do.
 */
export function planMembers(request: MemberRequest, observed: ObservedMembers): Step[] {
  const { table, danglingLinks } = observed;
  // a new member could not start in such a folder, and the old one would already be removed
  const linkFault = request.do === 'add' || request.do === 'replace' ? danglingLinks[request.replica] : undefined;
  if (linkFault !== undefined) throw new UserError(linkFault);
  switch (request.do) {
    case 'add':
      return add(observed, request.replica);
    case 'promote':
      return promote(observed, request.replica);
    case 'remove':
      return remove(observed, request.replica, 'removed');
    case 'replace': {
      const { replica } = request;
      return [
        ...remove(observed, replica, 'joins'),
        ...admit(observed, replica, true),
        { do: 'delete-old-data', replica },
      ];
    }
    case 'heal':
      return heal(observed);
    case 'remove-machine':
      return table ? removeMachine(observed, table, request.key) : [];
    case 'tidy':
      return table ? tidy(observed, table) : [];
    case 'choose-voters':
      return table ? chooseVoters(observed, table) : [];
    default:
      return request satisfies never;
  }
}

/**
 * Returns the machine that should carry out the removal of `gone`, and prefers the local machine. Throws if `gone` is
 * the only voting machine, or if no other voting machine answers.
 */
export function removerOf(table: Machines, gone: Machine, answering: readonly string[]): Machine {
  const able = withoutMachine(table, gone.key).machines.filter(isVoting);
  const remover = able.find(({ key }) => key === table.own) ?? able.find(({ key }) => answering.includes(key));
  if (remover !== undefined) return remover;
  throw new UserError(
    `no other machine with a voting replica answers (${able.map(({ name }) => name).join(', ')}). See \`kuorum status\``,
  );
}
