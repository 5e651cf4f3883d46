import type { Service } from '../../../api/types/core-v1.ts';
import { hostPort } from '../../../base/net/host-port.ts';
import { closest } from '../../../base/text/suggest.ts';
import { guess } from '../causes/cause.ts';
import { kindIds, namespaceOf } from '../causes/cluster-view.ts';
import { mountedFilesOf, originOf, logContains, variablesOf, type Mistake, type Suspect } from './suspect.ts';

/**
 * Reports each Service link variable, such as `SHOP_PORT=tcp://10.96.0.7:80`, that the failing container's program
 * misread as one of its own settings, according to its log.
 */
export function linkMistakes(suspect: Suspect): Mistake[] {
  const { pod, cluster } = suspect;
  if (pod.spec?.enableServiceLinks === false || !logContains(suspect, /(tcp|udp):\/\/|_PORT\b/)) return [];
  const own = new Set(variablesOf(suspect).map(({ name }) => name));
  return cluster.links(kindIds.Service, namespaceOf(pod)).flatMap(({ namespace, name }) => {
    const { clusterIP, ports: [first] = [] } = cluster.get<Service>(kindIds.Service, namespace, name)?.spec ?? {};
    const variable = `${name.toUpperCase().replaceAll('-', '_')}_PORT`;
    const value = `${(first?.protocol ?? 'TCP').toLowerCase()}://${hostPort(clusterIP ?? '', first?.port ?? 0)}`;
    const isShown = suspect.lines.some(
      (line) =>
        (line.includes(value) && !/connect|dial/i.test(line)) ||
        (new RegExp(`\\b${variable}\\b`).test(line) && /invalid|pars|number|integer|NaN/i.test(line)),
    );
    if (!isShown || own.has(variable) || !clusterIP || clusterIP === 'None') return [];
    return {
      why: `Kubernetes sets ${variable}=${value} for the Service ${name}, and the program reads it as its own setting.`,
      advice: `Set enableServiceLinks: false in the pod's spec, or set ${variable} in env.`,
      field: 'spec.enableServiceLinks',
    };
  });
}

const level = 'ERROR|FATAL|WARN|INFO|(?:DEBUG|TRACE|NOTICE|CRITICAL|SEVERE)(?=:? missing \\w)';
const variable = String.raw`["'\x60$]?\b([A-Z][A-Z\d]*(?:_[A-Z\d]+)+|(?!${level})[A-Z]{4,})\b["'\x60]?`;
const absences = [
  String.raw`${variable}:? (?:env\w* )?(?:var\w* )?(?:is |was )?(?:not (?:set|defined|specified|provided)|unset|undefined|missing|required|empty|must be (?:set|defined|provided)|parameter (?:null or )?not set|unbound variable)`,
  String.raw`(?:[Mm]issing|[Uu]ndefined|[Uu]nset|KeyError|[Mm]ust (?:set|specify)|[Pp]lease set)(?: (?:required|env\w*|var\w*|the|config\w*|key))*:? ${variable}`,
].map((text) => new RegExp(text));

/** Words which show that a log line is about the environment, rather than a constant, a key or a protocol. */
const environmentWords = /\b(get)?env|unbound variable|parameter (null or )?not set/i;

/** Reports each unset or empty environment variable that the failing container's log complains about. */
export function absenceMistakes(suspect: Suspect): Mistake[] {
  const variables = variablesOf(suspect);
  const names = suspect.lines
    .filter((line) => !/warn|default|skip|ReferenceError|NameError/i.test(line))
    .flatMap((line) => absences.flatMap((pattern) => pattern.exec(line)?.[1] ?? []));
  const hasUnreadSource = (suspect.container.envFrom ?? []).some(({ configMapRef, secretRef }) => {
    const { name, optional } = secretRef ?? configMapRef ?? {};
    return optional !== true && !suspect.sources.some((source) => source.name === name);
  });
  return names.reverse().flatMap((name): Mistake | [] => {
    const set = variables.find((each) => each.name === name);
    if (set?.value === '')
      return { why: `The variable ${name}${originOf(set)} is empty.`, advice: 'Give it a value.', field: set.field };
    if (set !== undefined || hasUnreadSource) return [];
    const mentions = suspect.lines.filter((line) => line.includes(name)).join('\n');
    const isCertain = environmentWords.test(mentions);
    if (!isCertain && !name.includes('_') && !/\b(un)?set\b|\bvar/i.test(mentions)) return [];
    const similar = closest(
      name,
      variables.map((each) => each.name),
    );
    const advice = similar ? `Rename ${similar}, or add ${name} to env.` : `Add ${name} to env.`;
    return {
      why: `${isCertain ? 'The' : 'It seems that the'} program needs the variable ${name}, which the pod does not set.${similar ? ` The pod sets ${similar}.` : ''}`,
      advice: isCertain && !similar ? advice : guess(advice),
      field: variables.find((each) => each.name === similar)?.field ?? `${suspect.path}.env`,
    };
  });
}

/** Linux refuses to start a program if one `NAME=value`, with its final zero byte, is longer than this. */
const variableBytesMax = 131_072;

/** Reports each environment variable of the failing container that exceeds Linux's size limit. */
export function sizeMistakes(suspect: Suspect): Mistake[] {
  if (suspect.lines.length > 0 && !logContains(suspect, /argument list too long|E2BIG/i)) return [];
  return variablesOf(suspect).flatMap((setting): Mistake | [] => {
    const bytes = new TextEncoder().encode(`${setting.name}=${setting.value ?? ''}`).length + 1;
    if (bytes <= variableBytesMax) return [];
    return {
      why: `The variable ${setting.name}${originOf(setting)} has ${Math.ceil(bytes / 1024)} KiB, but Linux limits a variable to 128 KiB.`,
      advice: 'Mount the value as a file, and remove the variable.',
      field: setting.field,
    };
  });
}

/** True if the value is base64 of printable text. Random tokens are valid base64 too, but do not decode to text. */
function isEncodedText(value: string): boolean {
  if (value.length < 8 || value.length % 4 !== 0 || !/^[A-Za-z\d+/]+={0,2}$/.test(value)) return false;
  return /^[ -~\r\n]+$/.test(atob(value)) && btoa(atob(value)) === value;
}

/** Finds variables and Secret files whose values look wrong. These are guesses: the failure may have another cause. */
export function valueMistakes(suspect: Suspect): Mistake[] {
  const variables = variablesOf(suspect);
  const files = mountedFilesOf(suspect).filter(({ from }) => from?.source.kind === 'Secret');
  return [...variables, ...files].flatMap((setting): Mistake | [] => {
    const { name, value = '', from, field } = setting;
    const isVariable = variables.includes(setting);
    const isSecret = from?.source.kind === 'Secret';
    const subject = `The ${isVariable ? 'variable' : 'file'} ${name}${originOf(setting)}`;
    if (isSecret && isEncodedText(value.trim()) && !/b(ase)?64/i.test(name + from.key)) {
      const advice = guess('Encode values under `data` only once. stringData and --from-literal take the plain value.');
      return { why: `${subject} seems to be encoded with base64 twice.`, advice, field };
    }
    if (!isVariable) return [];
    // strings of several lines, such as certificates, are meant to end with a newline
    if (/^[^\r\n]+[\r\n]+$/.test(value) && !/^[{[]/.test(value)) {
      const fix = isSecret
        ? 'Encode the value with `echo -n`, or use stringData'
        : 'Remove it (in YAML, write |- instead of |)';
      const end = value.includes('\r') ? 'a Windows line ending' : 'a newline';
      return {
        why: `${subject} ends with ${end}, which the program gets as part of the value.`,
        advice: guess(`${fix}, and restart the pods.`),
        field,
      };
    }
    if (from === undefined || !/^("[^"\n]*"|'[^'\n]*'|\S+ +| +\S+)$/.test(value)) return [];
    const advice = guess('Remove them, and restart the pods. Note that --from-env-file does not strip them.');
    return {
      why: `${subject} has quotes or spaces around it, which the program gets as part of the value.`,
      advice,
      field,
    };
  });
}
