import { guess } from '../causes/cause.ts';
import { probedPort } from '../causes/probe-causes.ts';
import type { Mistake, Suspect } from './suspect.ts';

const announcement =
  /\b(?:listen(?:s|ing)?|running|serving|started|bound)\b.{0,40}?(?:([\w.]*):|\bport:? )(\d{2,5})\b(?!:)/i;

/** Explains a probe's refused connection, if the log says that the program listens on another port or on loopback. */
export function portMistakes({ pod, container, path, lines, cluster }: Suspect): Mistake[] {
  const listeners = lines.flatMap((line) => {
    const [, host = '', port] = announcement.exec(line) ?? [];
    return port === undefined || /^\d+$/.test(host) ? [] : { host, port: Number(port) };
  });
  const failure = cluster.events(pod, container.name).findLast(({ reason }) => reason === 'Unhealthy')?.message ?? '';
  const kind = (['startup', 'liveness', 'readiness'] as const).find((each) => failure.toLowerCase().startsWith(each));
  const asked = probedPort(kind && container[`${kind}Probe`]);
  const port = container.ports?.find(({ name }) => name && name === asked)?.containerPort ?? asked;
  if (listeners[0] === undefined || typeof port !== 'number' || !/refused/i.test(failure)) return [];
  const hosts = listeners.filter((listener) => listener.port === port).map(({ host }) => host);
  const field = `${path}.${kind}Probe`;
  if (hosts.length === 0) {
    const why = `The log says that the program listens on port ${listeners[0].port}, but the probe connects to port ${port}.`;
    return [{ why, advice: guess('Use the same port in both.'), field }];
  }
  if (!hosts.every((host) => host === '127.0.0.1' || host === 'localhost')) return [];
  const why = `The log says that the program listens on ${hosts[0]}, which is reachable only from inside the pod.`;
  return [{ why, advice: 'Make it listen on 0.0.0.0.', field }];
}
