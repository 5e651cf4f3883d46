import { causeByRules } from './cause.ts';
import type { Rule } from './cause.ts';

const rules: readonly Rule[] = [
  [
    /system:serviceaccount:[\w-]+:([\w.-]+)\\?" cannot (\w+) resource \\?"([\w/]+)/,
    'The ServiceAccount $1 may not $2 $3.',
    'Grant that with a Role and a RoleBinding.',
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
    'The program is for another kind of processor.',
    "Build the image for the node's architecture.",
  ],
  [
    /permission denied|EACCES|operation not permitted/i,
    'The user of the container lacks a permission.',
    'Check runAsUser, fsGroup, capabilities and the modes of files.',
  ],
  [/no space left/i, 'A volume is full.', 'Enlarge it, or write less.'],
  [
    /bad address|no such host|ENOTFOUND|NXDOMAIN|(not|n't) resolve|name or service not known|host not found/i,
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
  [/: (command )?not found$/, 'The image lacks a command.', 'Correct the command, or use an image that has it.'],
  [
    /no such file or directory|ENOENT/i,
    'A file is missing.',
    'Check the path and the volume mounts. A mount hides the files that the image has there.',
  ],
];

/** Returns advice for the last line of a log that names a common failure. */
export function logHint(lines: readonly string[]): string | undefined {
  const cause = lines.map((line) => causeByRules(rules, '', line)).findLast(Boolean);
  return cause && `From the log: ${cause.what} ${cause.advice}`;
}
