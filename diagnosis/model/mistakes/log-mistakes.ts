import { mainAndSidecars } from '../../../api/pods/containers.ts';
import { guess, withGroups } from '../causes/cause.ts';
import { wordsOf } from '../causes/spec-references.ts';
import { refusedAdvice, unresolved, unresolvedAdvice } from './address-mistakes.ts';
import { grantAdvice } from './grant-advice.ts';
import { mentionsPath, mountsOf, type Mistake, type Mount, type Suspect } from './suspect.ts';

/** Computes the advice for a failing container (`suspect`). Returns undefined if the rule does not apply to it. */
type Advise = (suspect: Suspect, line: string) => string | undefined;

/** A pattern for a log line, its meaning, and advice. The meaning may refer to capture groups, such as `$1`. */
type Rule = readonly [pattern: RegExp, meaning: string, advice: string | Advise];

const tokenAdvice: Advise = ({ container }) =>
  container.volumeMounts?.some(({ mountPath }) => mountPath.includes('kubernetes.io/serviceaccount'))
    ? undefined
    : 'Set automountServiceAccountToken: true.';

const bindAdvice: Advise = ({ container }, line) => {
  if (/\.sock\b|\bunix\b/.test(line)) return undefined;
  const isAdded = container.securityContext?.capabilities?.add?.includes('NET_BIND_SERVICE');
  return `Use a port above 1023${isAdded ? '' : ', or add the capability NET_BIND_SERVICE'}.`;
};

const heapAdvice: Advise = ({ container }) =>
  `Raise its heap size${container.resources?.limits?.['memory'] ? ", and the container's memory limit with it" : ''}.`;

const loginAdvice: Advise = (_, line) =>
  `Check the user and the password.${/for user/i.test(line) ? ' A database still uses the password from its first start, which is stored in its volume.' : ''}`;

const argumentAdvice: Advise = ({ container }) =>
  wordsOf(container).length === 0
    ? "Check the image's own command, because the pod sets no command or args."
    : "Correct the args. Note that command replaces the image's ENTRYPOINT, and args replaces its CMD.";

/** Returns the innermost mount that contains a path in the log line. */
function mountNamedIn(suspect: Suspect, line: string): Mount | undefined {
  const paths: readonly string[] = line.match(/(?<![\w.])\/(?!\/)[\w./@+-]+/g) ?? [];
  return mountsOf(suspect)
    .filter(({ mount }) => paths.some((path) => `${path}/`.startsWith(`${mount.mountPath}/`)))
    .sort((a, b) => b.mount.mountPath.length - a.mount.mountPath.length)[0];
}

const readOnlyAdvice: Advise = (suspect, line) => {
  const { pod, container, cluster } = suspect;
  const { mount, volume } = mountNamedIn(suspect, line) ?? {};
  if (mount?.readOnly) return `Write elsewhere, or remove readOnly from the mount at ${mount.mountPath}.`;
  const isSet = container.securityContext?.readOnlyRootFilesystem === true;
  const hostPath = volume?.hostPath?.path;
  // prefer the kubelet's event if it has not expired: it names the host path even for a claim or a symlink
  const event = cluster
    .events(pod)
    .filter(({ reason, message }) => reason === 'HostPathNotWritable' && message.includes(' is read-only'))
    .findLast(({ message }) => hostPath === undefined || mentionsPath(message, hostPath));
  if (event !== undefined && (mount !== undefined || !isSet)) return `${event.message}.`;
  if (hostPath !== undefined)
    return `Make the host path writable. In Kuorum, list ${hostPath} in nodes.writablePaths in cluster.yaml, and run \`kuorum down\` and \`kuorum up\`.`;
  return `Mount an emptyDir at that path${isSet ? ', or remove readOnlyRootFilesystem' : ''}.`;
};

const takenAdvice: Advise = ({ pod }) => {
  if (pod.spec?.hostNetwork === true) return "Use another port. With hostNetwork, the pod shares the node's ports.";
  return mainAndSidecars(pod).length === 1
    ? 'The pod has no other container, so the program must be opening the port twice.'
    : 'Use another port. The containers of a pod share their ports.';
};

const rules: readonly Rule[] = [
  [
    /system:serviceaccount:[\w-]+:([\w.-]+)\\?" cannot (\w+) resource \\?"([\w/]+)/,
    'The ServiceAccount $1 may not $2 $3.',
    grantAdvice,
  ],
  [
    / is forbidden: |403.{1,3}Forbidden.*\/apis?\/|Reason: Forbidden/,
    'The API server denies a request from the program.',
    'Grant the permission to the ServiceAccount of the pod with a Role and a RoleBinding.',
  ],
  [
    /(no such file|ENOENT|can't open).*serviceaccount\/|serviceaccount\/.*no such file/i,
    'The pod has no ServiceAccount token.',
    tokenAdvice,
  ],
  [/(listen|bind).*(permission denied|EACCES)/i, 'The program lacks permission to listen on its port.', bindAdvice],
  [
    /EADDRNOTAVAIL|(cannot|can't) assign requested address/i,
    'The program listens on an address that the pod does not have.',
    'Listen on 0.0.0.0.',
  ],
  [/heap out of memory|OutOfMemoryError|cannot allocate memory/i, 'The program has run out of memory.', heapAdvice],
  [
    /lost\+found/,
    'The program needs an empty folder, but the volume has lost+found.',
    'Mount a subPath of the volume.',
  ],
  [
    /authentication failed|access denied for user|WRONGPASS|NOAUTH|invalid (password|credentials)/i,
    'The program fails to log in to a server.',
    loginAdvice,
  ],
  [
    /(unknown|unrecognized|invalid|illegal|bad) (flag|option|argument)|flag provided but not defined/i,
    'The program does not recognize one of its arguments.',
    argumentAdvice,
  ],
  [
    /cannot find (module|package)|No module named|ClassNotFoundException|error (while )?loading shared librar/i,
    'The image lacks a module or library that the program needs.',
    'Correct the command or workingDir, or add what is missing to the image.',
  ],
  [/read-only file system/i, 'The program writes to a read-only file system.', readOnlyAdvice],
  [/address (already )?in use|EADDRINUSE/i, 'The port is taken.', takenAdvice],
  [
    /exec format error/i,
    'The program is for another kind of processor, or is a script without #!.',
    "Build the image for the node's architecture.",
  ],
  [
    /permission denied|EACCES|operation not permitted/i,
    'The user that the container runs as lacks a permission.',
    'Check runAsUser, fsGroup, capabilities and the modes of files.',
  ],
  [/no space left/i, 'A volume is full.', 'Enlarge it, or write less.'],
  [unresolved, 'A host name does not resolve.', unresolvedAdvice],
  [/connection refused|ECONNREFUSED/i, 'A server refuses the connection.', refusedAdvice],
  [
    /x509|certificate verify failed/i,
    'The program does not trust a certificate.',
    'Give it the CA certificate, and check the host name.',
  ],
  [
    /\r.*not found|\$'.*\\r'|\^M: bad interpreter/,
    'A script has Windows line endings (CRLF).',
    'Save it with LF line endings.',
  ],
  [
    /^exec (\S+): no such file/,
    'The interpreter or loader of $1 is missing.',
    'A script may have Windows line endings, or name a shell that the image lacks. A binary may need another C library.',
  ],
  [
    /uninitialized and .*password.* not specified/i,
    'The database needs a password for its first start.',
    'Set the variable that the log names.',
  ],
  [
    /yaml: (line \d+|unmarshal)|YAMLException|yaml\.\w+\.\w+Error|JSONDecodeError|in JSON at position|not valid JSON|unknown directive/,
    'The program cannot parse a file or a value.',
    'Correct the syntax of its configuration.',
  ],
  [/is a directory|EISDIR/i, 'The program finds a folder where it expects a file.', 'Check mountPath and subPath.'],
  [/: (command )?not found$/, 'The image lacks a command.', 'Correct the command, or use an image that has it.'],
  [
    /no such file or directory|ENOENT/i,
    'A file is missing.',
    'Correct the path, or add the file to the image or to a volume.',
  ],
];

/**
 * Returns the well-known errors that appear in the container's log, the most recent first. The advice is only a guess,
 * because a logged failure may not be what stopped the program.
 */
export const logMistakes = (suspect: Suspect): Mistake[] =>
  suspect.lines.toReversed().flatMap((line) =>
    rules.flatMap(([pattern, meaning, advise]) => {
      const groups = pattern.exec(line);
      if (groups === null) return [];
      const advice = typeof advise === 'string' ? advise : advise(suspect, line);
      return advice === undefined ? [] : { why: `From the log: ${withGroups(meaning, groups)}`, advice: guess(advice) };
    }),
  );
