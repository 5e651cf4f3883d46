import type { Cause } from './causes/cause.ts';
import type { Problem } from './problems.ts';
import { failuresLeft } from './replicas.ts';
import type { ReplicaView } from './replicas.ts';

/** The `kind` of an ObjectLink that points to a replica. Replicas are not API objects, so they have no real kind. */
export const replicaKind = 'replicas';

function causeOf({ name, health, notes, isCutOff, machine }: ReplicaView): Cause | undefined {
  const why = notes.join('; ');
  const command = (verb: string): string => `Run \`kuorum ${verb} ${name}\`${machine ? ` on ${machine}` : ''}.`;
  if (health === 'stopped') {
    return { id: health, level: 'bad', what: 'does not run', why: `It was ${why}.`, advice: command('start') };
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
    : { id: health, level: 'wait', what: 'is degraded', why, advice: command('logs') };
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
    const why = `${cause.why} ${outlook(replicas)}`.trim();
    return [problemOf(replicaKind, replica.name, { ...cause, why })];
  });

/** Returns a problem if the router is stopped or paused. The API does not show that: nodes and pods stay ready. */
export function routerProblems(state: 'running' | 'paused' | 'stopped'): Problem[] {
  if (state === 'running') return [];
  const what = state === 'paused' ? 'is paused' : 'does not run';
  const why = 'Pods cannot reach the API, DNS or outside networks.';
  const advice = `Run \`kuorum ${state === 'paused' ? 'resume' : 'start'} router\`.`;
  return [problemOf('components', 'router', { id: state, level: 'bad', what, why, advice })];
}
