import { conditionOf } from '../../../api/meta/conditions.ts';
import { restartPolicyOf, restartsAllContainers, isSidecar } from '../../../api/pods/restart-policy.ts';
import type { Container, ContainerStateTerminated, ContainerStatus, Pod } from '../../../api/types/core-v1.ts';
import { counted } from '../../../base/text/counted.ts';
import { ageText } from '../age.ts';
import {
  bad,
  causeByRules,
  guess,
  lastEvent,
  warning,
  type Cause,
  type EventNote,
  type Rule,
  missingSourceRule,
} from './cause.ts';
import { kindIds, msSince, namespaceOf, rechecked, type ClusterView } from './cluster-view.ts';
import { imageCause, imageReasons } from './image-causes.ts';
import { brokenProbeCause, probeCause, stillStarting } from './probe-causes.ts';
import { wordsOf } from './spec-references.ts';

/** A container with its pod, its path in the pod's spec, and its status. */
export interface PodContainer {
  readonly pod: Pod;
  readonly container: Container;
  /** `spec.containers.0` */
  readonly path: string;
  readonly status: ContainerStatus;
  readonly cluster: ClusterView;
}

/** A container that is not ready for this long counts as broken, not just slow. */
const startMsMax = 60_000;
/**
 * A restarted container stops counting as crashing once it has run for this time, or about twice as long as its
 * previous run, whichever comes first.
 */
const stableMs = 120_000;
const crashMsMax = 600_000;
/** The kubelet's restart back-off starts at 10 s and doubles up to this limit. */
const pauseMsMax = 300_000;

/** Rules that match the error of a container that cannot start. Their `field` paths are relative to the container. */
const startRules: readonly Rule[] = [
  missingSourceRule,
  [
    /couldn't find key (\S+) in (\w+) (?:\S+\/)?(\S+)/i,
    'the $2 $3 has no key $1',
    'Add the key to the $2, or correct its name.',
    'env',
  ],
  [
    /runAsNonRoot and image has non-numeric user/,
    'the node cannot verify runAsNonRoot, because the image has a user name instead of a numeric user ID',
    'Set securityContext.runAsUser to the numeric ID of that user.',
    'securityContext',
  ],
  [
    /runAsNonRoot|non-root policy/,
    'it has runAsNonRoot, but would run as root',
    'Set securityContext.runAsUser to a user other than 0, or use an image with such a user.',
    'securityContext',
  ],
  [
    /exec format error/i,
    'its program is for another kind of processor, or is a script without #!',
    guess("Build the image for the node's architecture, or add a #! line to the script."),
    'image',
  ],
  [/no command specified/i, 'neither it nor its image has a command', 'Set a command.'],
  [
    /subPath/i,
    'the subPath of a volume cannot be mounted',
    guess('Check that the volume has this path.'),
    'volumeMounts',
  ],
  [
    /seccomp|apparmor/i,
    'its seccomp or AppArmor profile is missing on the node',
    'Install the profile on the node, or use RuntimeDefault.',
    'securityContext',
  ],
  [/chdir|\bcwd\b/i, 'its working directory cannot be used', 'Correct workingDir.', 'workingDir'],
  [
    /mount/i,
    'a volume cannot be mounted at its path',
    guess('Check mountPath: a file cannot replace a folder, and a read-only volume cannot hold another mount.'),
    'volumeMounts',
  ],
  [
    /memory limit too low|OOM-killed/i,
    'its memory limit is too low',
    'Raise the limit, and check its unit: Mi, not m.',
    'resources',
  ],
  [
    /\/sys\/fs\/cgroup\S*: no such file or directory/i,
    'its node has lost its cgroups',
    guess('Restart the node, with `kuorum stop` and `kuorum start`.'),
  ],
  [
    /executable file.*not found|no such file or directory/i,
    'its command does not exist in the image',
    'Correct the command or the image. Each argument must be a separate list item.',
    'command',
  ],
  [
    /permission denied|is a directory|not executable/i,
    'its command is not executable',
    'Correct the command, or make the file executable. For a script in a volume, set defaultMode: 0755.',
    'command',
  ],
];

/** The program's name in errors of runc and crun. We strip it, so that e.g. `mount-helper` does not match /mount/. */
const programName = /(?<=exec: )"[^"]*"(: stat [^:]*)?|(?<=executable file )`[^`]*`/;

function startCause({ pod, container, path, cluster }: PodContainer, message: string): Cause {
  const cause =
    causeByRules(startRules, 'cannot start: ', message.replace(programName, '')) ??
    bad('cannot start: the node could not create its container', message, 'Fix what the message describes.');
  const [, key, source] = /find key (\S+) in \w+ (?:\S+\/)?(\S+)/.exec(message) ?? [];
  const index = (container.env ?? [])
    .map(({ valueFrom }) => valueFrom?.secretKeyRef ?? valueFrom?.configMapKeyRef)
    .findIndex((ref) => ref !== undefined && ref.key === key && ref.name === source);
  const field = [path, index < 0 ? cause.field : `env.${index}`].filter(Boolean).join('.');
  return rechecked({ ...cause, why: message, field }, namespaceOf(pod), cluster);
}

const exitMeanings: Readonly<Record<number, string>> = {
  126: 'A command is not executable.',
  127: 'A command was not found.',
  132: 'The program uses instructions that the processor lacks.',
  134: 'The program aborted itself.',
  137: 'Something killed the program with SIGKILL.',
  139: 'The program accessed memory that it does not own.',
  143: 'The program was told to stop.',
};

function hookCause({ container, path }: PodContainer, why: string): Cause {
  const advice =
    "Correct the hook's command. The container waits for the hook to end, and is killed if the hook fails.";
  return bad('cannot start: its postStart hook does not succeed', why, advice, {
    id: `hook ${container.name}`,
    field: `${path}.lifecycle.postStart`,
  });
}

const lastExitOf = ({ state, lastState }: ContainerStatus): Partial<ContainerStateTerminated> =>
  state?.terminated ?? lastState?.terminated ?? {};

/**
 * Estimates when a container began to crash. The API does not record that: a status keeps only the last run, and
 * conditions change with each run. Returns the pod's start time if the container has restarted often enough to have
 * been crashing ever since. Otherwise returns the time of the last exit minus the sum of the restart back-offs.
 */
function crashingSince({ pod, status }: PodContainer): string | undefined {
  const { startedAt, finishedAt } = lastExitOf(status);
  const livedMs = Date.parse(startedAt ?? '') > 0 ? msBetween(startedAt, finishedAt) : 0;
  if (!finishedAt || livedMs >= crashMsMax) return finishedAt ?? undefined;
  const { restartCount } = status;
  const start = pod.status?.startTime;
  if (start && msBetween(start, finishedAt) <= (restartCount + 1) * (livedMs + pauseMsMax + startMsMax)) return start;
  const pausesMs = Math.max(10_000 * (2 ** Math.min(restartCount, 5) - 1), (restartCount - 4) * pauseMsMax);
  return new Date(Date.parse(finishedAt) - pausesMs).toISOString().replace(/\.\d+/, '');
}

const exitCause = (own: PodContainer): Cause => ({ ...lastExitCause(own), since: crashingSince(own) });

function memoryCause(
  { pod, container, path }: PodContainer,
  subject: string,
  restarts: string,
  log: Cause['log'],
): Cause {
  // a limit of 0 means no limit
  const [ownLimit, podLimit] = [container, pod.spec]
    .map((each) => each?.resources?.limits?.['memory'])
    .map((amount) => (amount === '0' ? undefined : amount));
  const limit = ownLimit ?? podLimit;
  const exceeded =
    limit === undefined
      ? 'memory than was free on its node'
      : `than its ${ownLimit === undefined ? "pod's " : ''}limit of ${limit}`;
  const cure = limit === undefined ? 'It has no limit of its own. Request the memory that it needs' : 'Raise the limit';
  const field = limit === undefined ? path : `${ownLimit === undefined ? 'spec' : path}.resources.limits.memory`;
  const why = `${subject} used more ${exceeded}, so it was killed.${restarts}`;
  return bad('runs out of memory', why, `${cure}, or find out why the program needs so much.`, { log, field });
}

const isProbeKill = ({ reason, message }: EventNote): boolean => reason === 'Killing' && message.includes(' failed');
/** the exit codes after SIGTERM or SIGKILL. A Go program that is process 1 and has no handler exits with 2 */
const stopCodes = [0, 2, 137, 143];

/**
 * True if events show that the kubelet stopped the container although it had not failed: the pod was edited, or
 * the node has started again and replaced the pod's sandbox.
 */
function wasRestartedOnPurpose({ pod, container, status, cluster }: PodContainer): boolean {
  const { exitCode = 0, startedAt, finishedAt } = lastExitOf(status);
  const events = cluster.events(pod, container.name);
  const isEdit = ({ reason, message, lastAt }: EventNote): boolean =>
    reason === 'Killing' && /definition changed|resize requires/.test(message) && msBetween(startedAt, lastAt) > 0;
  if (events.some(isEdit)) return true;
  const hasNewSandbox = Date.parse(lastEvent(events, 'SandboxChanged')?.lastAt ?? '') >= Date.parse(finishedAt ?? '');
  return hasNewSandbox && stopCodes.includes(exitCode) && !events.some(isProbeKill);
}

/**
 * True if a signal ended a container of a failed pod, and only the next kubelet saw the pod's sandbox end. Such a pod
 * gets no new sandbox, and so no event of its own.
 */
function failedWithNode({ pod, status, cluster }: PodContainer): boolean {
  const { exitCode, finishedAt } = lastExitOf(status);
  if (pod.status?.phase !== 'Failed' || (exitCode !== 137 && exitCode !== 143)) return false;
  const node = cluster.get(kindIds.Node, '', pod.spec?.nodeName ?? '');
  const seenMs = Date.parse(conditionOf(pod, 'PodReadyToStartContainers')?.lastTransitionTime ?? '');
  const isStartBetween = ({ reason, lastAt }: EventNote): boolean =>
    reason === 'Starting' && msBetween(finishedAt, lastAt) > 0 && Date.parse(lastAt) <= seenMs;
  return node !== undefined && cluster.events(node).some(isStartBetween);
}

function lastExitCause(own: PodContainer): Cause {
  const { pod, container, path, status, cluster } = own;
  const { exitCode = 0, reason = '', message = '', startedAt } = lastExitOf(status);
  const { name } = container;
  const events = cluster.events(pod, container.name);
  const log = { container: name, previous: status.state?.terminated === undefined };
  const restarts = status.restartCount > 0 ? ` It was restarted ${counted(status.restartCount, 'time')}.` : '';
  const subject = `The ${path.includes('init') ? 'init ' : ''}container "${name}"`;
  if (reason === 'OOMKilled') return memoryCause(own, subject, restarts, log);
  if (reason === 'Unknown' || reason === 'ContainerStatusUnknown' || failedWithNode(own)) {
    const why = `${subject} was lost, as happens when its node stops or loses power.`;
    if (restartPolicyOf(container, pod.spec) === 'Never')
      return bad('stopped with its node', why, 'Start it again, unless another pod has replaced it.');
    return warning('restarts after its node was stopped', why, 'Wait; the node starts it again.');
  }
  if (wasRestartedOnPurpose(own)) {
    const why = `${subject} was stopped with its node, or because its image or resources changed.`;
    return warning('restarts', why, 'Wait; the node starts it again.');
  }
  if (reason === 'StartError' || reason === 'ContainerCannotRun') return startCause(own, message);
  const hook = container.lifecycle?.postStart && lastEvent(events, 'FailedPostStartHook');
  if (hook) return hookCause(own, hook.message);
  // blame a probe only if the kubelet killed the container for it, because probes also fail while a program crashes by
  // itself
  const killed = events.findLast((event) => event.reason === 'Killing' && event.message.includes(` ${name} failed`));
  const probe = killed && probeCause(container, path, /startup/i.test(killed.message) ? 'startup' : 'liveness', events);
  // the kubelet drops frequent events, so an event from an earlier run still counts, unless the exit code shows a crash
  const hasCrashedSince = msBetween(killed?.lastAt, startedAt) > 0 && !stopCodes.includes(exitCode);
  if (probe && !hasCrashedSince) return { ...probe, log };
  if (hasRestartedAll(own)) {
    const why = `${subject} ended with exit code ${exitCode}, which matches its rule RestartAllContainers.${restarts}`;
    return bad('restarts all its containers', why, 'Its last log lines usually name the reason.', { log });
  }
  if (exitCode === 0) {
    const why = `${subject} finished without an error, but it should keep running.${restarts}`;
    return bad(
      'exits right after it starts',
      why,
      'Start a program that keeps running, or use a Job for work that ends.',
      { log, field: path },
    );
  }
  const verb = restartPolicyOf(container, pod.spec) === 'Never' ? 'has failed' : 'keeps crashing';
  const what = path.includes('init') ? `cannot start: its init container ${name} ${verb}` : verb;
  const why = [`${subject} ended.`, exitMeanings[exitCode], message.trim(), restarts.trim()].filter(Boolean).join(' ');
  return bad(`${what} with exit code ${exitCode}`, why, 'Its last log lines usually name the reason.', {
    log,
    isVague: true,
  });
}

/** True if the container's last exit matches its rule RestartAllContainers. The kubelet kills the others, with 137. */
function hasRestartedAll({ container, status }: PodContainer): boolean {
  const { exitCode = 0, reason } = lastExitOf(status);
  return (exitCode !== 137 || reason === 'OOMKilled') && restartsAllContainers(container, exitCode);
}

function runningCause(own: PodContainer): Cause | undefined {
  const { pod, container, path, status, cluster } = own;
  const runsMs = msSince(status.state?.running?.startedAt, cluster);
  const level = runsMs < startMsMax ? 'wait' : 'bad';
  const log = { container: container.name, previous: false };
  const last = status.lastState?.terminated;
  const events = cluster.events(pod, container.name);
  const isInit = path.includes('init') && !isSidecar(container);
  // an init container that has succeeded runs again when its pod starts over, as after a restart of its node
  if (last !== undefined && last.reason !== 'Unknown' && !(isInit && last.exitCode === 0)) {
    const livedMs = msBetween(last.startedAt, last.finishedAt);
    // exit code 0 or 143 (SIGTERM) after 10 s or more suggests that the node was stopped, unless a probe caused a kill
    const seemsStopped = [0, 143].includes(last.exitCode ?? 0) && livedMs >= 10_000 && !events.some(isProbeKill);
    const wasStopped = seemsStopped || wasRestartedOnPurpose(own);
    const hasCrashed = (livedMs < crashMsMax && !wasStopped) || last.reason === 'OOMKilled';
    if (hasCrashed && runsMs < Math.min(stableMs, 2 * livedMs + 15_000)) return exitCause(own);
  }
  if (isInit) {
    const command = wordsOf(container).join(' ');
    const why = `It has run for ${ageText(runsMs)}${command && ` (${command.slice(0, 300)})`}. The other containers start when it ends.`;
    const advice = 'Its log may say what it waits for. If it should keep running, give it restartPolicy: Always.';
    return warning(`waits for its init container ${container.name}`, why, advice, { level, log, field: path });
  }
  if (status.ready) return brokenProbeCause(container, path, events);
  const kind = container.startupProbe !== undefined && status.started !== true ? 'startup' : 'readiness';
  const failed = probeCause(container, path, kind, events);
  const isFirstStart = kind === 'startup' && !events.some(isProbeKill);
  if (failed !== undefined) return (isFirstStart && stillStarting(failed, container, runsMs)) || { ...failed, level };
  const delaySeconds = container[`${kind}Probe`]?.initialDelaySeconds ?? 0;
  if (delaySeconds * 1000 <= runsMs) return undefined;
  const why = `The first probe runs ${delaySeconds} s after the container starts.`;
  return warning(`is not ready, because its ${kind} probe has not begun`, why, 'Wait, or lower initialDelaySeconds.', {
    field: `${path}.${kind}Probe`,
  });
}

const msBetween = (from?: string | null, to?: string | null): number =>
  Date.parse(to ?? '') - Date.parse(from ?? '') || 0;

/** Returns why a container does not work; undefined if it does, or if its status does not tell. */
export function containerCause(own: PodContainer): Cause | undefined {
  const { pod, container, path, status, cluster } = own;
  const { waiting, terminated, running } = status.state ?? {};
  const { reason = '', message = '' } = waiting ?? {};
  if (running !== undefined) return runningCause(own);
  if (imageReasons.has(reason))
    return imageCause(pod, container.image ?? '', `${path}.image`, `${reason}: ${message}`, cluster);
  if (reason === 'CrashLoopBackOff' || (reason === 'RestartingAllContainers' && hasRestartedAll(own)))
    return exitCause(own);
  if (reason === 'PostStartHookError') return hookCause(own, message);
  if (reason.endsWith('Error')) return startCause(own, message || reason);
  if (terminated === undefined) {
    const started = container.lifecycle?.postStart && lastEvent(cluster.events(pod, container.name), 'Started');
    return started && msSince(started.lastAt, cluster) > 10_000 ? hookCause(own, 'The hook has not ended.') : undefined;
  }
  const mayEnd = path.includes('init') ? !isSidecar(container) : restartPolicyOf(container, pod.spec) !== 'Always';
  return mayEnd && terminated.exitCode === 0 ? undefined : exitCause(own);
}
