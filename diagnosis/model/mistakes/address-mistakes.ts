import type { Service } from '../../../api/types/core-v1.ts';
import { closest } from '../../../base/text/suggest.ts';
import { kindIds, listOf, nameOf, namespaceOf, someOf } from '../causes/cluster-view.ts';
import { says, variablesOf, wordsOf } from './suspect.ts';
import type { Mistake, Suspect } from './suspect.ts';

export const unresolved =
  /bad address|no such host|ENOTFOUND|EAI_AGAIN|NXDOMAIN|(not|n't) (resolve|translate host)|name or service not known|host not found|UnknownHost|failure in name resolution/i;
const unanswered =
  /connection refused|ECONNREFUSED|ETIMEDOUT|timed out|i\/o timeout|(failed|unable|could not|can't|cannot) (to )?connect/i;
const loopback = /\blocalhost\b|127\.0\.0\.1|::1\b/;
const inLog =
  /(?:bad address|ENOTFOUND|EAI_AGAIN|lookup|can't find|resolve(?: host(?:name)?)?(?: address)?:?|host name|in upstream|UnknownHostException:) ["'‘]?(?!(?:failed|error|the|for|of|host|name|address)\b(?![.-]))([a-z][\w.-]*)/;
const inSetting = /(?:\/\/|@|^|=)([a-z][a-z\d.-]*)(?::\d+|\/[^@]*$)/;

/** Returns the variable that holds a text. Those of Secrets are left out, because a match would tell their content. */
const holderOf = (suspect: Suspect, holds: (value: string) => boolean) =>
  variablesOf(suspect).find(({ value = '', from }) => from?.source.kind !== 'Secret' && holds(value));

/** Returns the hosts that the log names. If it names none, those of the settings. */
function unresolvedHosts(suspect: Suspect): string[] {
  const named = suspect.lines.flatMap((line) => (unresolved.test(line) ? (inLog.exec(line)?.[1] ?? []) : []));
  if (named.length > 0 || !says(suspect, unresolved)) return named.reverse();
  const open = variablesOf(suspect).filter(({ from }) => from?.source.kind !== 'Secret');
  return [
    ...open.flatMap(({ name, value = '' }) => inSetting.exec(name.endsWith('HOST') ? `${value}/` : value)?.[1] ?? []),
    ...wordsOf(suspect.container).flatMap((word) => (word.includes('://') && inSetting.exec(word)?.[1]) || []),
  ];
}

/** Returns the names of Services that do not resolve, because they are misspelt or of another namespace. */
export function hostMistakes(suspect: Suspect): Mistake[] {
  const { pod, cluster } = suspect;
  if (!cluster.knows(kindIds.Service, namespaceOf(pod))) return [];
  return unresolvedHosts(suspect).flatMap((host): Mistake | [] => {
    const all = cluster.links(kindIds.Service, '');
    const [name = '', namespace = namespaceOf(pod), rest = 'svc'] = host.split('.');
    const here = all.filter((link) => link.namespace === namespace).map((link) => link.name);
    const elsewhere = all.find((link) => link.name === name);
    const isOutside = host.includes('.') && here.length === 0 && !host.includes('.svc');
    if (rest !== 'svc' || isOutside || here.includes(name) || name === 'localhost') return [];
    const holder = holderOf(suspect, (value) => value.split(/[^\w.-]/).includes(host));
    const why = `The host ${host}${holder ? ` (in the variable ${holder.name})` : ''} does not resolve: the namespace ${namespace} has no Service ${name}.`;
    const similar = closest(name, here);
    const advice = elsewhere
      ? `There is one in the namespace ${elsewhere.namespace}: write ${name}.${elsewhere.namespace}.`
      : similar
        ? `Did you mean ${similar}?`
        : `Create the Service, or correct the name.${here.length > 0 ? ` The namespace has ${someOf(here)}.` : ''}`;
    return { why, advice, field: holder?.field };
  });
}

/** Returns the addresses that nobody answers: `localhost` for another pod, or a port that the Service lacks. */
export function connectionMistakes(suspect: Suspect): Mistake[] {
  const { pod, cluster } = suspect;
  const lines = suspect.lines.filter((line) => unanswered.test(line));
  if (lines.length === 0) return [];
  const services = listOf<Service>(cluster, kindIds.Service, namespaceOf(pod));
  const portsOf = ({ spec }: Service): number[] => (spec?.ports ?? []).map(({ port }) => port);
  const local = lines.findLast((line) => loopback.test(line));
  if (local !== undefined && pod.spec?.hostNetwork !== true) {
    const port = Number(/(?:localhost|127\.0\.0\.1|::1\]?)(?::|.{0,20}?port[ =])(\d+)/.exec(local)?.[1]);
    const service = services.find((each) => portsOf(each).includes(port));
    const hasSidecar =
      (pod.spec?.containers.length ?? 0) > 1 || pod.spec?.initContainers?.some((each) => each.restartPolicy);
    if (hasSidecar && service === undefined) return [];
    const holder = holderOf(suspect, (value) => loopback.test(value));
    return [
      {
        why: `The program connects to localhost${holder ? ` (in the variable ${holder.name})` : ''}, which is its own pod, and nothing answers there.`,
        advice: `To reach another pod, use the name of its Service${service ? `: ${nameOf(service)}:${port}` : ''}.`,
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
    const service = services.find(
      (each) =>
        host === each.spec?.clusterIP ||
        host === nameOf(each) ||
        `${host}.`.startsWith(`${nameOf(each)}.${namespaceOf(pod)}.`),
    );
    // a headless or external Service does not translate ports
    if (!service?.spec?.clusterIP || service.spec.clusterIP === 'None' || portsOf(service).includes(Number(port)))
      return [];
    return {
      why: `The program connects to port ${port} of the Service ${nameOf(service)}, which has only ${portsOf(service).join(', ')}.`,
      advice: "Use the Service's port, not its targetPort.",
      field: holderOf(suspect, (value) => value.includes(port))?.field,
    };
  });
}
