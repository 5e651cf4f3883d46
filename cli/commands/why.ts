import { print } from '../../base/print.ts';
import { systemClock } from '../../base/clock.ts';
import { counted } from '../../base/text/counted.ts';
import { didYouMean } from '../../base/text/suggest.ts';
import { UserError, messageOf } from '../../base/user-error.ts';
import { createKubeClient } from '../../client/kube-client.ts';
import { ApiError, type KubeClient } from '../../client/types.ts';
import {
  Cluster,
  awaitedMachines,
  awaitedText,
  missingMajority,
  ownComponents,
  stalledLoops,
  stateOf,
} from '../../cluster/cluster.ts';
import { routerName } from '../../cluster/files.ts';
import { abbreviatedList } from '../../diagnosis/model/causes/cluster-view.ts';
import { kindId } from '../../diagnosis/model/kinds.ts';
import type { ObjectLink } from '../../diagnosis/model/object.ts';
import { replicaProblems, routerProblems } from '../../diagnosis/model/replica-problems.ts';
import { diagnose, type Diagnosis, type Scope } from '../../diagnosis/diagnosis.ts';
import { findingTexts } from '../../diagnosis/finding-text.ts';
import { readCluster, type Reading } from '../../diagnosis/read-cluster.ts';
import { findTarget } from '../../library/testkit/find-target.ts';
import { folderCluster, hasReplicasAt } from '../choice/folder-cluster.ts';
import { clusterOf, type KubeAccess } from '../choice/kube-access.ts';
import { colors } from '../colors.ts';
import { replicasOf } from '../dashboard/cluster-replicas.ts';
import { wantsJson } from '../wants-json.ts';
import { balancerOutage } from './balancer-outage.ts';
import { couldNotRun } from './fault-flags.ts';

export interface WhyFlags extends KubeAccess {
  readonly namespace?: string;
  readonly output?: string;
}

const paints = { broken: colors.red, warning: colors.yellow, note: colors.dim } as const;

const mainKinds = new Set([
  'cronjobs.batch',
  'daemonsets.apps',
  'deployments.apps',
  'events',
  'ingresses.networking.k8s.io',
  'jobs.batch',
  'persistentvolumeclaims',
  'services',
  'statefulsets.apps',
]);

/** Finds a target such as `deployment/web`. Without `-n`, a unique match in another namespace also counts. */
async function targetOf(
  client: KubeClient,
  { record, unread }: Reading,
  text: string,
  namespace: string,
  isNamed: boolean,
): Promise<ObjectLink> {
  const { ref, name, namespace: place } = await findTarget(client, text, namespace);
  const kind = kindId(ref.resource, ref.group);
  const links = [...record.ofKind(kind)].map(({ link }) => link);
  const same = links.filter((link) => link.name === name);
  const found = same.find((link) => link.namespace === place) ?? (same.length === 1 && !isNamed ? same[0] : undefined);
  if (found !== undefined) return found;
  const refusal = unread.find((each) => each.kind === kind)?.reason;
  const hint =
    same.length > 0
      ? `; there is one in ${abbreviatedList(same.map((link) => link.namespace))}: choose with -n`
      : didYouMean(
          name,
          links.map((link) => link.name),
        );
  throw new UserError(refusal ?? `found no ${ref.kind} ${name}${place && ` in the namespace ${place}`}${hint}`);
}

function summary(
  { problems, notes, objects, otherProblems }: Diagnosis,
  { namespace }: Scope,
  target: string | undefined,
): string {
  const place = namespace && ` in the namespace ${namespace}`;
  const healthyText = notes.some(({ isGuess }) => isGuess) ? 'No failure was seen' : 'Nothing is wrong';
  if (target === undefined)
    return problems.length > 0
      ? `${counted(problems.length, 'problem')}${place}.`
      : `${healthyText} with the ${counted(objects, 'object')}${place}.`;
  const others =
    otherProblems === 0
      ? ''
      : ` \`kuorum why${namespace && ` -n ${namespace}`}\` shows ${counted(otherProblems, 'other problem')}.`;
  return `${problems.length > 0 ? counted(problems.length, 'problem') : healthyText} with ${target}.${others}`;
}

/** Returns the problems of the replicas, nodes and router if `kuorum up` runs this cluster locally; otherwise none. */
async function ownProblems(
  flags: WhyFlags,
  server: string | undefined,
): Promise<Pick<Scope, 'more' | 'halted' | 'stalled'>> {
  const own = folderCluster(flags);
  if (own === undefined || !hasReplicasAt(own, server)) return {};
  const awaited = awaitedMachines(own);
  if (awaited.length > 0) throw new UserError(`${awaitedText(awaited)}. See \`kuorum status\``);
  const balancer = stateOf(own, 'front').state;
  const outage = balancerOutage(own, balancer);
  if (outage !== undefined) throw new UserError(failureText(outage));
  const cluster = Cluster.open(own.dataDir);
  const status = await cluster.status();
  const { replicas, halted } = replicasOf(status, [], (name) => cluster.isCutOff(name));
  // if the balancer is stopped here, the whole cluster is, so suggest `kuorum up`
  const problems = replicaProblems(
    balancer === 'stopped' ? replicas.map((each) => ({ repair: 'kuorum up', ...each })) : replicas,
  );
  // without a majority, every list request to the remaining API servers would hang until its timeout
  if (balancer === 'running' && missingMajority(own) !== undefined)
    throw new UserError(failureText('too few replicas are running', problems));
  const causes = new Set(status.replicas.flatMap((replica) => replica.problems));
  if (status.externalStore !== undefined && causes.size > 0 && !status.replicas.some(({ apiReady }) => apiReady))
    throw new UserError(failureText([...causes].join('\n')));
  const needsRouter = balancer === 'running' && ownComponents(own).includes(routerName);
  return {
    more: needsRouter ? [...problems, ...routerProblems(stateOf(own, routerName).state)] : problems,
    halted,
    stalled: await stalledLoops(own, status),
  };
}

/** Returns the error's message, with the replicas' problems as hints unless authentication or authorization failed. */
function failureText(error: unknown, replicas: Scope['more'] = []): string {
  const message = messageOf(error);
  const code = error instanceof ApiError ? error.code : undefined;
  if (code === 401)
    return `the cluster refuses the kubeconfig's login: ${message}. Log in again, or choose another --context`;
  const isLogin = code === 403 || /credentials|OIDC|token/i.test(message);
  const hints = isLogin ? [] : replicas.map(({ subject, cause }) => `\n${subject.name} ${cause.what}. ${cause.advice}`);
  return `cannot read the cluster: ${message}${hints.join('')}`;
}

/**
 * Lists the kinds that could not be read. It omits kinds that the user is forbidden to read, unless they are in
 * `mainKinds`, where problems are common. `-o json` lists all unread kinds.
 */
function gapsText({ unread }: Reading, { namespace, uid }: Scope): string {
  const matters = ({ kind, reason }: Reading['unread'][number]): boolean => {
    if (mainKinds.has(kind)) return true;
    // a `kind` with a slash is a group version whose APIService is down, which is reported as a separate problem
    if (uid !== undefined || kind.includes('/')) return false;
    return kind === 'nodes' ? namespace === '' : !/forbidden/i.test(reason);
  };
  const kinds = unread.filter(matters).map(({ kind }) => kind);
  return kinds.length === 0
    ? ''
    : ` Could not check ${abbreviatedList(kinds.map((kind) => kind.replace(/\..*/, '')))}.`;
}

async function report(target: string | undefined, flags: WhyFlags): Promise<number> {
  const isJson = wantsJson(flags.output);
  const { config, namespace: defaultNamespace } = clusterOf(flags);
  const namespace = flags.namespace ?? defaultNamespace;
  const client = createKubeClient(config);
  try {
    const { more, halted, stalled } = await ownProblems(flags, config.servers[0]);
    const reading = await readCluster(client, namespace).catch((error: unknown) => {
      throw new UserError(failureText(error, more));
    });
    const { knows, unread } = reading;
    if (!knows('pods', namespace)) {
      const reason = unread.find(({ kind }) => kind === 'pods')?.reason ?? 'the cluster has no pods API';
      throw new UserError(more?.length ? failureText(reason, more) : reason);
    }
    if (flags.namespace !== undefined && knows('namespaces', ''))
      await targetOf(client, reading, `namespace/${namespace}`, '', true);
    const link =
      target === undefined
        ? undefined
        : await targetOf(client, reading, target, namespace, flags.namespace !== undefined);
    const scope: Scope =
      link === undefined
        ? { namespace: flags.namespace ?? (knows('pods', '') ? '' : namespace), more, halted }
        : link.kind === 'namespaces'
          ? { namespace: link.name }
          : { namespace: link.namespace, uid: link.uid, halted };
    const nowMs = systemClock.nowMs();
    const diagnosis = await diagnose(client, reading, { ...scope, stalled }, nowMs);
    const texts = findingTexts([...diagnosis.problems, ...diagnosis.notes], nowMs, paints);
    const text = [...texts, summary(diagnosis, scope, target) + gapsText(reading, scope)].join('\n\n');
    print(isJson ? JSON.stringify({ ...diagnosis, unread }, null, 2) : text);
    return diagnosis.problems.length > 0 ? 1 : 0;
  } finally {
    await client.close();
  }
}

/** Prints what is wrong in a cluster, or with one object. `args` are `deployment/web`, `deployment web`, or none. */
export async function why(args: readonly string[], flags: WhyFlags): Promise<void> {
  process.exitCode = await report(args.length === 0 ? undefined : args.join('/'), flags).catch((error: unknown) => {
    throw new UserError(messageOf(error), couldNotRun, { cause: error });
  });
}
