import { capitalized } from '../../base/text/capitalized.ts';
import type { StalledLoop } from '../../client/stalled-loop.ts';
import { type StoreAlarm, alarmsIn } from '../../client/store-alarms.ts';
import { bad, unknownId, type Cause } from './causes/cause.ts';
import type { ObjectLink } from './object.ts';
import { isFault, type Problem } from './problems.ts';
import { failuresLeft, type HaltedNodes, type ReplicaView } from './replicas.ts';

/** The `kind` of an ObjectLink that points to a replica. Replicas are not API objects, so they have no real kind. */
export const replicaKind = 'replicas';

const alarmCause = ({ name, text, advice }: StoreAlarm): Cause =>
  bad(name === 'NOSPACE' ? 'is full' : 'refuses writes', `${name}: ${text}.`, `${advice}.`);

function causeOf({ name, health, notes, isCutOff, machine, repair }: ReplicaView): Cause | undefined {
  const why = notes.length === 0 ? '' : notes.join('; ').replace(/\.?$/, '.');
  const run = (line: string): string => `Run \`${line}\`${machine ? ` on ${machine}` : ''}.`;
  const command = (verb: string): string => run(`kuorum ${verb} ${name}`);
  if (health === 'stopped') {
    const advice = repair === undefined ? command('start') : run(repair);
    const story = why.startsWith('ended') ? `It ${why}` : `It was ${why}`;
    return { id: health, level: 'bad', what: 'does not run', why: story, advice };
  }
  if (isCutOff) {
    const advice = `Reconnect it on the Replicas page, or with \`kuorum stop ${name}\` and \`kuorum start ${name}\`.`;
    return {
      id: 'cut',
      level: 'bad',
      what: 'is cut off from the others',
      why: 'It gets no messages from them.',
      advice,
    };
  }
  if (health === 'paused') {
    return { id: health, level: 'bad', what: 'is paused', why: 'It takes no requests.', advice: command('resume') };
  }
  if (health === 'unreachable') {
    const advice = machine
      ? `Check that the machine ${machine} is up and reachable. If it is gone, run \`kuorum machine remove ${machine}\`.`
      : `${command('logs')} The log may show the cause.`;
    return { id: health, level: 'bad', what: 'does not answer', why, advice };
  }
  return health === 'healthy'
    ? undefined
    : {
        id: health,
        level: 'wait',
        what: 'is degraded',
        why,
        advice: repair === undefined ? command('logs') : run(repair),
      };
}

function outlook(replicas: readonly ReplicaView[]): string {
  const left = failuresLeft(replicas);
  if (left < 0) return 'The cluster cannot write until this replica is back.';
  return left === 0 ? 'If one more replica fails, the cluster cannot write.' : 'The cluster keeps running without it.';
}

function problemOf(kind: string, name: string, cause: Cause): Problem {
  const subject = { kind, namespace: '', name, uid: name };
  return { id: `${name} ${cause.id}`, subject, cause, broken: [subject], count: 1, pods: 0, since: '' };
}

/** Returns a problem for each replica that does not work. */
export const replicaProblems = (replicas: readonly ReplicaView[]): Problem[] =>
  replicas.flatMap((replica) => {
    const cause = causeOf(replica);
    if (cause === undefined) return [];
    const [alarm] = alarmsIn(replica.notes);
    if (alarm !== undefined) return [problemOf(replicaKind, replica.name, alarmCause(alarm))];
    const why =
      `${cause.why} ${replica.isLearner ? 'It has no vote, so writes do not need it.' : outlook(replicas)}`.trim();
    return [problemOf(replicaKind, replica.name, { ...cause, why })];
  });

function haltCause(component: string, state: 'paused' | 'stopped', why: string): Cause {
  const what = state === 'paused' ? 'is paused' : 'does not run';
  const advice = `Run \`kuorum ${state === 'paused' ? 'resume' : 'start'} ${component}\`.`;
  return { id: state, level: 'bad', what, why, advice };
}

/**
 * Returns problems for stopped and paused nodes, which the API shows as ready until their Leases expire.
 * Skips nodes without a Node object, and those that already belong to one of the `known` problems.
 */
export function haltedNodeProblems(
  halted: readonly HaltedNodes[],
  record: { named(link: Omit<ObjectLink, 'uid'>): { link: ObjectLink; isDeleted: boolean } | undefined },
  known: readonly Problem[],
): Problem[] {
  const reported = new Set(known.filter(isFault).map(({ subject }) => subject.uid));
  return halted.flatMap(({ component, state, nodes }) => {
    const broken = nodes
      .flatMap((name) => record.named({ kind: 'nodes', namespace: '', name }) ?? [])
      .flatMap(({ link, isDeleted }) => (isDeleted || reported.has(link.uid) ? [] : link));
    const [subject] = broken;
    if (subject === undefined) return [];
    const cause = haltCause(component, state, 'It starts no pods, and does not report the state of its pods.');
    return [{ ...problemOf(subject.kind, subject.name, cause), subject, broken, count: broken.length }];
  });
}

/** Returns a problem if the router is stopped or paused. The API does not show that: nodes and pods stay ready. */
export function routerProblems(state: 'running' | 'paused' | 'stopped'): Problem[] {
  if (state === 'running') return [];
  const why = 'Pods cannot reach the API, DNS or outside networks.';
  return [problemOf('components', 'router', haltCause('router', state, why))];
}

const listAdvice: readonly (readonly [error: RegExp, advice: string])[] = [
  [/^failed to read one or more /, 'If they are encrypted, give the API servers their key again.'],
  [/conversion webhook for /, 'Repair the conversion webhook that their CustomResourceDefinition names.'],
];

/** Returns a problem if no client can list a kind. `reason` is the error of a list. */
export function listProblems(kind: string, reason: string): Problem[] {
  const [, advice] = listAdvice.find(([error]) => error.test(reason)) ?? [];
  return advice ? [problemOf('resources', kind, bad('cannot be listed', `${capitalized(reason)}.`, advice))] : [];
}

/** True if the problem may exist only because the stalled scheduler or controllers no longer update objects. */
function waitsFor({ name, isPartial }: StalledLoop, problem: Problem): boolean {
  const { cause, broken } = problem;
  if (isPartial === true || !isFault(problem)) return false;
  if (name === 'kube-scheduler') return cause.id === 'waits for the scheduler';
  const isWorkload = /\.(apps|batch)$|^replicationcontrollers$/.test(broken[0]?.kind ?? '');
  return isWorkload && (cause.id === unknownId || cause.id.startsWith('cannot create '));
}

/** Adds a problem for each stalled component, and merges into it the problems that the stall may have caused. */
export function withStalls(stalls: readonly StalledLoop[], problems: readonly Problem[]): Problem[] {
  const own = stalls.map((stall) => {
    const cause = bad('is blocked', `${capitalized(stall.why)}.`, `Run \`${stall.repair}\`.`);
    const problem = problemOf('components', stall.name, cause);
    const broken = [problem, ...problems.filter((each) => waitsFor(stall, each))].flatMap((each) => each.broken);
    return { ...problem, broken, count: broken.length, pods: broken.filter(({ kind }) => kind === 'pods').length };
  });
  return [...own, ...problems.filter((problem) => !stalls.some((stall) => waitsFor(stall, problem)))];
}
