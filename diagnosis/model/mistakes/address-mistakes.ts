import { matcherOfSet } from '../../../api/meta/labels.ts';
import { mainAndSidecars } from '../../../api/pods/containers.ts';
import type { Service } from '../../../api/types/core-v1.ts';
import { closest } from '../../../base/text/suggest.ts';
import { briefOf } from '../brief.ts';
import { guess } from '../causes/cause.ts';
import { kindIds, listOf, nameOf, namespaceOf, abbreviatedList } from '../causes/cluster-view.ts';
import { blocksDns } from '../causes/network-policies.ts';
import { portsOf } from '../causes/service-causes.ts';
import { wordsOf, servicesIn } from '../causes/spec-references.ts';
import type { AnyObject } from '../object.ts';
import { logContains, variablesOf, type Mistake, type Suspect } from './suspect.ts';

export const unresolved =
  /bad address|no such host|ENOTFOUND|EAI_AGAIN|NXDOMAIN|(not|n't) (resolve|translate host)|name or service not known|host not found|UnknownHost|failure in name resolution/i;
const unanswered =
  /connection refused|ECONNREFUSED|ETIMEDOUT|timed out|i\/o timeout|(failed|unable|could not|can't|cannot) (to )?connect/i;
const loopback = /\blocalhost\b|127\.0\.0\.1|\B::1\b/;
const inLog =
  /(?:bad address|ENOTFOUND|EAI_AGAIN|lookup|can't find|resolve(?: host(?:name)?)?(?: address)?:?|host name|in upstream|UnknownHostException:) ["'‘]?(?!(?:failed|error|the|for|of|host|name|address)\b(?![.-]))([a-z][\w.-]*)/;
const inSetting = /(?:\/\/|@|^|=)([a-z][a-z\d.-]*)(?::\d+|\/[^@]*$)/;

/**
 * Returns the first environment variable whose value satisfies `holds`. It skips variables from Secrets, because a
 * match would reveal their content.
 */
const holderOf = (suspect: Suspect, holds: (value: string) => boolean) =>
  variablesOf(suspect).find(({ value = '', from }) => from?.source.kind !== 'Secret' && holds(value));

/**
 * Returns the hosts that the log reports as unresolvable.
 * If the log has such an error without a host, returns the hosts in the container's environment and command line.
 */
function unresolvedHosts(suspect: Suspect): string[] {
  const named = suspect.lines.flatMap((line) => (unresolved.test(line) ? (inLog.exec(line)?.[1] ?? []) : []));
  if (named.length > 0 || !logContains(suspect, unresolved)) return named.reverse();
  const open = variablesOf(suspect).filter(({ from }) => from?.source.kind !== 'Secret');
  return [
    ...open.flatMap(({ name, value = '' }) => inSetting.exec(name.endsWith('HOST') ? `${value}/` : value)?.[1] ?? []),
    ...wordsOf(suspect.container).flatMap((word) => (word.includes('://') && inSetting.exec(word)?.[1]) || []),
  ];
}

/** Returns the Service for a host name or cluster IP. The DNS name of a headless Service's pod also matches. */
function serviceAt(host: string, { pod, cluster }: Suspect): Service | undefined {
  const own = namespaceOf(pod);
  const labels = host
    .toLowerCase()
    .replace(/\.svc(\..*)?$/, '')
    .split('.');
  const named = (name = '', namespace = own): Service | undefined => cluster.get(kindIds.Service, namespace, name);
  if (/^[\d.]+$/.test(host))
    return listOf<Service>(cluster, kindIds.Service).find(
      ({ spec }) => spec?.clusterIP === host || spec?.clusterIPs?.includes(host),
    );
  const direct = labels.length <= 2 ? named(labels[0], labels[1]) : undefined;
  const parent = labels.length <= 3 ? named(labels[1], labels[2]) : undefined;
  return direct ?? (parent?.spec?.clusterIP === 'None' ? parent : undefined);
}

/** True if the Service selects a ready pod; undefined if that is not known. */
function hasReadyPod(service: Service, { cluster }: Suspect): boolean | undefined {
  const { selector = {}, publishNotReadyAddresses } = service.spec ?? {};
  if (Object.keys(selector).length === 0 || !cluster.knows('pods', namespaceOf(service))) return undefined;
  return cluster
    .pods(namespaceOf(service), matcherOfSet(selector))
    .some((pod) => publishNotReadyAddresses === true || briefOf(pod as AnyObject).level === 'good');
}

/** Returns advice for a host name that does not resolve, if `hostMistakes` could not explain why. */
export function unresolvedAdvice(suspect: Suspect): string {
  const { pod, cluster } = suspect;
  const [host = ''] = unresolvedHosts(suspect);
  const service = serviceAt(host, suspect);
  const exists = service === undefined ? '' : ` The Service ${nameOf(service)} exists.`;
  if (blocksDns(pod, cluster)) return `Allow UDP port 53, which the NetworkPolicies of the pod block.${exists}`;
  if (service === undefined)
    return `Correct the name${host && ` ${host}`}, or check the nameserver that should resolve it.`;
  const { dnsPolicy = 'ClusterFirst', hostNetwork = false } = pod.spec ?? {};
  if (/^(Default|None)$/.test(dnsPolicy) || (hostNetwork && dnsPolicy === 'ClusterFirst'))
    return `Set dnsPolicy to ClusterFirst${hostNetwork ? 'WithHostNet' : ''}, so that the pod asks the cluster's nameserver.${exists}`;
  if (service.spec?.clusterIP === 'None' && hasReadyPod(service, suspect) === false)
    return `Look at the pods of the headless Service ${nameOf(service)}. The Service exists, but its name has no address while no pod is ready.`;
  if (service.spec?.externalName) return `Correct the externalName ${service.spec.externalName}.${exists}`;
  return `The name did not exist yet when the program looked it up, or the cluster's nameserver does not answer.${exists}`;
}

/** Returns advice for a refused connection, with the state of the Service that the log names. */
export function refusedAdvice(suspect: Suspect, line: string): string {
  const hosts = [...line.matchAll(/(?<![\w.-])([\w.-]+)(?::| port )\d+\b/g)].map(([, host = '']) => host);
  const [service] = hosts.flatMap((host) => serviceAt(host, suspect) ?? []);
  const isReady = service && hasReadyPod(service, suspect);
  if (service === undefined || isReady === undefined) return 'The server does not run yet, or listens on another port.';
  return isReady
    ? `The pods of the Service ${nameOf(service)} do not listen on its targetPort, or started after the connection attempt. They are ready now.`
    : `Look at the Service ${nameOf(service)} first. It has no ready pod.`;
}

/** Explains host names that do not resolve because the Service is misspelt, missing, or in another namespace. */
export function hostMistakes(suspect: Suspect): Mistake[] {
  const { pod, cluster } = suspect;
  if (!cluster.knows(kindIds.Service, namespaceOf(pod))) return [];
  return unresolvedHosts(suspect).flatMap((host): Mistake | [] => {
    const all = cluster.links(kindIds.Service, '');
    const [name = '', namespace = namespaceOf(pod), rest = 'svc'] = host.split('.');
    const here = all.filter((link) => link.namespace === namespace).map((link) => link.name);
    const elsewhere = all.find((link) => link.name === name);
    const isOutside = host.includes('.svc') ? servicesIn(host).length === 0 : host.includes('.') && here.length === 0;
    if (rest !== 'svc' || isOutside || name === 'localhost' || !cluster.knows(kindIds.Service, namespace)) return [];
    if (serviceAt(host, suspect) !== undefined) return [];
    const holder = holderOf(suspect, (value) => value.split(/[^\w.-]/).includes(host));
    const why = `The host ${host}${holder ? ` (in the variable ${holder.name})` : ''} does not resolve: the namespace ${namespace} has no Service ${name}.`;
    const similar = closest(name, here);
    const advice = elsewhere
      ? `There is one in the namespace ${elsewhere.namespace}: write ${name}.${elsewhere.namespace}.`
      : similar
        ? `Did you mean ${similar}?`
        : 'Create the Service, or correct the name.' +
          (here.length > 0 ? ` The namespace has ${abbreviatedList(here)}.` : '');
    return { why, advice: logContains(suspect, host) ? advice : guess(advice), field: holder?.field };
  });
}

/** Explains failed connections: the program uses `localhost` to reach another pod, or a port that the Service lacks. */
export function connectionMistakes(suspect: Suspect): Mistake[] {
  const { pod, cluster } = suspect;
  const lines = suspect.lines.filter((line) => unanswered.test(line));
  if (lines.length === 0) return [];

  const numbersOf = ({ spec }: Service): number[] => (spec?.ports ?? []).map(({ port }) => port);
  const local = lines.findLast((line) => loopback.test(line));
  if (local !== undefined && pod.spec?.hostNetwork !== true) {
    const port = Number(/(?:localhost|127\.0\.0\.1|::1\]?)(?::|.{0,20}?port[ =])(\d+)/.exec(local)?.[1]);
    const services = listOf<Service>(cluster, kindIds.Service, namespaceOf(pod));
    const service = services.find((each) => numbersOf(each).includes(port));
    const hasSidecar = mainAndSidecars(pod).length > 1;
    const isOwnPort = portsOf(pod).some(({ number }) => number === port);
    if (isOwnPort || (hasSidecar && service === undefined)) return [];
    const holder = holderOf(suspect, (value) => loopback.test(value));
    return [
      {
        why: `The program connects to localhost${holder ? ` (in the variable ${holder.name})` : ''}, which means its own pod, and nothing answers there.`,
        advice: guess(
          `To reach another pod, use the name of its Service${service ? `: ${nameOf(service)}:${port}` : ''}.`,
        ),
        field: holder?.field,
      },
    ];
  }
  const texts = [
    ...lines,
    ...variablesOf(suspect).flatMap(({ value = '', from }) => (from?.source.kind === 'Secret' ? [] : value)),
  ];
  const addresses = texts.flatMap((text) => [...text.matchAll(/(?<![\w.-])([\w.-]+)(?::| port )(\d+)\b/g)]);
  return addresses.flatMap(([, host = '', port = '']) => {
    const service = serviceAt(host, suspect);
    // skip headless and ExternalName Services, because clients of those are not limited to the Service's ports
    if (!service?.spec?.clusterIP || service.spec.clusterIP === 'None' || numbersOf(service).includes(Number(port)))
      return [];
    const advice = 'Use a port of the Service.';
    return {
      why: `The program connects to port ${port} of the Service ${nameOf(service)}, which has only ${numbersOf(service).join(', ')}.`,
      advice: logContains(suspect, port) ? advice : guess(advice),
      field: holderOf(suspect, (value) => value.includes(port))?.field,
    };
  });
}
