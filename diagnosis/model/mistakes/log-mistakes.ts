import { causeByRules } from '../causes/cause.ts';
import type { Rule } from '../causes/cause.ts';
import { unresolved } from './address-mistakes.ts';
import type { Mistake, Suspect } from './suspect.ts';

const rules: readonly Rule[] = [
  [
    /system:serviceaccount:[\w-]+:([\w.-]+)\\?" cannot (\w+) resource \\?"([\w/]+)/,
    'The ServiceAccount $1 may not $2 $3.',
    'Grant that with a Role and a RoleBinding.',
  ],
  [
    / is forbidden: |403.{1,3}Forbidden.*\/apis?\/|Reason: Forbidden/,
    'The API server forbids a request of the program.',
    'Grant it to the ServiceAccount of the pod with a Role and a RoleBinding.',
  ],
  [
    /(no such file|ENOENT|can't open).*serviceaccount\/|serviceaccount\/.*no such file/i,
    'The pod has no token of its ServiceAccount.',
    'Set automountServiceAccountToken: true.',
  ],
  [
    /(listen|bind).*(permission denied|EACCES)/i,
    'The user of the container may not listen on its port.',
    'Use a port above 1023, or add the capability NET_BIND_SERVICE.',
  ],
  [
    /EADDRNOTAVAIL|(cannot|can't) assign requested address/i,
    'The program listens on an address that the pod does not have.',
    'Listen on 0.0.0.0.',
  ],
  [
    /heap out of memory|OutOfMemoryError|cannot allocate memory/i,
    'The program has run out of memory.',
    "Raise the size of its heap, and the container's memory limit with it.",
  ],
  [
    /lost\+found/,
    'The program wants an empty folder, but the volume has lost+found.',
    'Mount a subPath of the volume.',
  ],
  [
    /authentication failed|access denied for user|WRONGPASS|NOAUTH|invalid (password|credentials)/i,
    'A server refuses the login of the program.',
    'Check the user and the password. A database keeps the password of its first start in its volume.',
  ],
  [
    /(unknown|unrecognized|invalid|illegal|bad) (flag|option|argument)|flag provided but not defined/i,
    'The program does not know one of its arguments.',
    "Correct args. command replaces the image's ENTRYPOINT, and args its CMD.",
  ],
  [
    /cannot find (module|package)|No module named|ClassNotFoundException|error (while )?loading shared librar/i,
    'The image lacks a module or library of the program.',
    'Correct the command or workingDir, or add it to the image.',
  ],
  [
    /read-only file system/i,
    'The program writes to a read-only file system.',
    'Mount an emptyDir at that path, or remove readOnlyRootFilesystem or readOnly.',
  ],
  [
    /address (already )?in use|EADDRINUSE/i,
    'The port is taken.',
    "The containers of a pod share their ports, and with hostNetwork also the node's.",
  ],
  [
    /exec format error/i,
    'The program is for another kind of processor, or is a script without #!.',
    "Build the image for the node's architecture.",
  ],
  [
    /permission denied|EACCES|operation not permitted/i,
    'The user of the container lacks a permission.',
    'Check runAsUser, fsGroup, capabilities and the modes of files.',
  ],
  [/no space left/i, 'A volume is full.', 'Enlarge it, or write less.'],
  [
    unresolved,
    'A host name does not resolve.',
    'Check that the Service exists. One in another namespace is NAME.NAMESPACE.',
  ],
  [
    /connection refused|ECONNREFUSED/i,
    'A server refuses the connection.',
    'Check its port, and that its Service has ready pods.',
  ],
  [
    /x509|certificate verify failed/i,
    'The program does not trust a certificate.',
    'Give it the CA, and check the host name.',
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
    'Check the path and the volume mounts. A mount hides the files that the image has there.',
  ],
];

/** Returns the common failures that the log names, the last one first. */
export const logMistakes = ({ lines }: Suspect): Mistake[] =>
  lines.toReversed().flatMap((line) => {
    const cause = causeByRules(rules, '', line);
    return cause === undefined ? [] : { why: `From the log: ${cause.what}`, advice: cause.advice };
  });
