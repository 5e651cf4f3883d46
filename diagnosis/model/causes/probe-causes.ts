import type { Container, Probe } from '../../../api/types/core-v1.ts';
import { ageText } from '../age.ts';
import { bad, guess, lastEvent, warning, type Cause, type EventNote } from './cause.ts';

export type ProbeKind = 'liveness' | 'readiness' | 'startup';

const effects: Readonly<Record<ProbeKind, string>> = {
  liveness: 'is restarted again and again, because it fails its liveness probe',
  readiness: 'runs, but is not ready, because it fails its readiness probe',
  startup: 'does not finish starting, because it fails its startup probe',
};

const slowAdvice: Readonly<Record<ProbeKind, string>> = {
  liveness: 'If the program is just slow to start, add a startupProbe.',
  readiness: 'The pod gets no requests until the probe succeeds.',
  startup: 'If the program is just slow to start, raise failureThreshold.',
};

/** Returns the number or name of the port that a probe connects to; undefined for an exec probe. */
export const probedPort = (probe: Probe | undefined): number | string | undefined =>
  (probe?.httpGet ?? probe?.tcpSocket ?? probe?.grpc)?.port;

/** Returns advice if a probe's command cannot run because its program and arguments are in one list item. */
const splitAdvice = (probe: Probe | undefined, message: string): string | undefined =>
  /\s/.test(probe?.exec?.command?.[0] ?? '') && /not found|no such file/i.test(message)
    ? "Make each argument of the probe's command an item of its own. The first item holds the program and its arguments."
    : undefined;

function adviceFor(container: Container, kind: ProbeKind, message: string): string {
  const { httpGet, exec, timeoutSeconds = 1 } = container[`${kind}Probe`] ?? {};
  const port = probedPort(container[`${kind}Probe`]);
  const ports = container.ports ?? [];
  const isDeclared = ports.some(({ name, containerPort }) => port === name || port === containerPort);
  const status = Number(/statuscode: (\d+)/.exec(message)?.[1]);
  if (status === 404)
    return guess(`Correct the probe's path, because the program does not serve ${httpGet?.path ?? '/'}.`);
  if (status === 401 || status === 403) return 'The path needs a login. Probe a path that needs none.';
  if (status > 0) return `The program answers ${status}. Its log may say why.`;
  if (/HTTP response to HTTPS|wrong version number|malformed HTTP/i.test(message))
    return "Correct the probe's scheme: HTTP or HTTPS.";
  if (/timeout|timed out|deadline exceeded/i.test(message))
    return `The probe gets no answer within ${timeoutSeconds} s. Raise timeoutSeconds, or find out why the program is slow.`;
  if (exec !== undefined)
    return `Run \`${exec.command?.join(' ')}\` in the container to see why it fails, or correct the command.`;
  if (!isDeclared && typeof port === 'string')
    return `The container has no port named ${port}. Correct the probe's port.`;
  if (!isDeclared && ports.length > 0)
    return guess(
      `Correct the probe's port: it probes ${port}, but the container declares ${ports.map((each) => each.containerPort).join(', ')}.`,
    );
  return guess(`Check that the program listens on port ${port}, and not only on 127.0.0.1.`);
}

/** Returns a cause if the container has a probe of this kind, and an event says that the probe has failed. */
export function probeCause(
  container: Container,
  path: string,
  kind: ProbeKind,
  events: readonly EventNote[],
): Cause | undefined {
  const event = events.findLast(
    ({ reason, message }) => reason === 'Unhealthy' && message.toLowerCase().startsWith(kind),
  );
  if (event === undefined || container[`${kind}Probe`] === undefined) return undefined;
  // with a startup probe, a slow start cannot fail the liveness probe, so omit the advice about slow starts
  const slow = kind === 'liveness' && container.startupProbe !== undefined ? '' : ` ${slowAdvice[kind]}`;
  const advice =
    splitAdvice(container[`${kind}Probe`], event.message) ?? adviceFor(container, kind, event.message) + slow;
  return bad(effects[kind], event.message, advice, {
    id: `${kind} ${container.name}`,
    field: `${path}.${kind}Probe`,
    log: { container: container.name, previous: false },
  });
}

/** Softens the cause of a failed startup probe while the container is within the time that the probe allows. */
export function stillStarting(failed: Cause, { startupProbe }: Container, runsMs: number): Cause | undefined {
  const { initialDelaySeconds = 0, periodSeconds = 10, failureThreshold = 3 } = startupProbe ?? {};
  const allowedMs = (initialDelaySeconds + periodSeconds * failureThreshold) * 1000;
  if (runsMs >= allowedMs) return undefined;
  const wait = `If the program is just slow to start, wait: the probe allows ${ageText(allowedMs)}.`;
  const advice = failed.advice.replace(slowAdvice.startup, wait);
  return { ...failed, level: 'wait', what: 'is still starting: its startup probe has not succeeded yet', advice };
}

/** Returns a cause if the command of the liveness probe does not exist. Such a probe never restarts the container. */
export function brokenProbeCause(container: Container, path: string, events: readonly EventNote[]): Cause | undefined {
  const event = lastEvent(events, 'Unhealthy');
  if (event === undefined || !/^Liveness probe errored.*(not found|no such file)/s.test(event.message))
    return undefined;
  return warning(
    'has a liveness probe that cannot run',
    event.message,
    splitAdvice(container.livenessProbe, event.message) ?? "Correct the probe's command, or add it to the image.",
    {
      id: `liveness ${container.name}`,
      field: `${path}.livenessProbe`,
    },
  );
}
