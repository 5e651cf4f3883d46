import { join } from 'node:path';
import { UserError } from '../../base/user-error.ts';

/** The settings of a systemd unit that runs a cluster. */
export interface UnitFacts {
  readonly clusterName: string;
  readonly dataDir: string;
  /** Node.js and the `kuorum` command, as absolute paths */
  readonly program: readonly [string, string];
  readonly environment: Readonly<Record<string, string>>;
  /** the user that a system unit runs as; undefined for a user unit (`systemctl --user`) */
  readonly uid: number | undefined;
}

/** The first line of each unit that we write. Later commands recognize our units by this line. */
export const unitMark =
  '# Written by `kuorum service install`, which overwrites changes. Use `systemctl edit` for yours.';

/** The exit code of `up --unless-gone` if the project folder is gone. It is EX_CONFIG of sysexits.h. */
export const goneExitCode = 78;

/**
 * Escapes `%`, because systemd expands specifiers such as %h in all settings. It adds no quotes, so use it directly
 * only where systemd reads the rest of the line as one value.
 */
function plain(text: string): string {
  if (/\p{Cc}/u.test(text)) throw new UserError(`a unit cannot contain control characters: ${JSON.stringify(text)}`);
  return text.replaceAll('%', '%%');
}

const quoted = (text: string): string => `"${plain(text).replaceAll(/["\\]/g, '\\$&')}"`;

/** Quotes an argument of a command, and escapes `$`, because systemd expands variables there. */
const argument = (text: string): string => quoted(text).replaceAll('$', '$$$$');

/** Lets the unit start only if its cluster exists. Without this, it would create a new one after `kuorum reset`. */
export const conditionOf = (dataDir: string): string => `ConditionPathExists=${plain(join(dataDir, 'cluster.json'))}`;

/** Returns the state file that a unit's condition names. */
export const conditionPathIn = (text: string): string | undefined =>
  /^ConditionPathExists=(.*)$/m.exec(text)?.[1]?.replaceAll('%%', '%');

export function unitText({ clusterName, dataDir, program: [node, kuorum], environment, uid }: UnitFacts): string {
  if (/["'\\]/.test(node))
    throw new UserError(`systemd cannot run ${node}, because the path has a quote or a backslash`);
  const command = (verb: string): string =>
    `${quoted(node)} ${argument(kuorum)} ${verb} --data-dir ${argument(dataDir)}`;
  const isSystem = uid !== undefined;
  return [
    unitMark,
    '[Unit]',
    `Description=Kuorum cluster ${clusterName}`,
    conditionOf(dataDir),
    ...(isSystem ? [`RequiresMountsFor=${quoted(dataDir)}`, 'After=network.target'] : []),
    '',
    '[Service]',
    'Type=notify',
    '# `kuorum up` may report readiness through a child process, systemd-notify',
    'NotifyAccess=all',
    ...(isSystem ? [`User=${uid}`] : []),
    ...Object.entries(environment).map(([name, value]) => `Environment=${quoted(`${name}=${value}`)}`),
    `ExecStart=${command('up --unless-gone')}`,
    `ExecReload=${command('upgrade')}`,
    'Restart=on-failure',
    `RestartPreventExitStatus=${goneExitCode}`,
    'RestartSec=5',
    'TimeoutSec=15min',
    '# `kuorum up` stops the nodes before the replicas',
    'KillMode=mixed',
    '# a container that exceeds its memory limit must not stop the cluster',
    'OOMPolicy=continue',
    'Delegate=yes',
    'TasksMax=infinity',
    '',
    '[Install]',
    `WantedBy=${isSystem ? 'multi-user.target' : 'default.target'}`,
    '',
  ].join('\n');
}
