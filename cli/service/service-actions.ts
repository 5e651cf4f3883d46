import { spawnSync } from 'node:child_process';
import { existsSync, readFileSync, readdirSync, rmSync, statSync } from 'node:fs';
import { homedir } from 'node:os';
import { isAbsolute, join } from 'node:path';
import { makeFolderSync } from '../../base/files/make-folder.ts';
import { print } from '../../base/print.ts';
import { UserError } from '../../base/user-error.ts';
import { writeWholeSync } from '../../base/files/write-whole.ts';
import { hasLostProject, loadState } from '../../cluster/files.ts';
import { conditionOf, conditionPathIn, unitMark, unitText } from './unit-text.ts';
import { ownProgram } from '../../base/own-program.ts';

export interface ServiceOptions {
  readonly system?: boolean;
  readonly unit?: string;
  readonly dryRun?: boolean;
}

/**
 * The environment variables to copy into the unit. They tell Kuorum where programs, clusters and images are. Other
 * variables are not copied, because they may hold secrets and unit files are world-readable.
 */
const keptVariables = ['PATH', 'KUORUM_IMAGES', 'XDG_STATE_HOME', 'XDG_DATA_HOME'];

function unitFolder(isSystem: boolean): string {
  const configHome = process.env['XDG_CONFIG_HOME'] ?? '';
  if (isSystem) return '/etc/systemd/system';
  return join(isAbsolute(configHome) ? configHome : join(homedir(), '.config'), 'systemd', 'user');
}

function unitNamed(name: string): string {
  if (/^\w[\w.-]{0,200}$/.test(name)) return `${name.replace(/\.service$/, '')}.service`;
  throw new UserError(`--unit must consist of letters, digits, -, _ and dots, not ${JSON.stringify(name)}`);
}

/** Returns the unit files that `install` has written, as a map from file name to contents. */
function ownUnits(folder: string): Map<string, string> {
  const files = existsSync(folder) ? readdirSync(folder, { withFileTypes: true }) : [];
  const units = files.filter((file) => file.isFile() && file.name.endsWith('.service'));
  const texts = units.map(({ name }) => [name, readFileSync(join(folder, name), 'utf8')] as const);
  return new Map(texts.filter(([, text]) => text.startsWith(unitMark)));
}

const unitOfCluster = (folder: string, dataDir: string): string | undefined =>
  [...ownUnits(folder)].find(([, text]) => text.split('\n').includes(conditionOf(dataDir)))?.[0];

/** True if `install` has written the unit, and its cluster has been deleted since. */
function isOrphan(folder: string, unit: string): boolean {
  const path = conditionPathIn(ownUnits(folder).get(unit) ?? '');
  return path !== undefined && statSync(path, { throwIfNoEntry: false }) === undefined;
}

const scopeOf = (isSystem: boolean): string[] => (isSystem ? [] : ['--user']);
const commandText = (isSystem: boolean, ...args: string[]): string =>
  ['systemctl', ...scopeOf(isSystem), ...args].join(' ');

/** Runs systemctl. Returns the error message if it fails. */
function systemctl(isSystem: boolean, ...args: string[]): string | undefined {
  const { status, stderr, error } = spawnSync('systemctl', [...scopeOf(isSystem), ...args], { encoding: 'utf8' });
  return status === 0 ? undefined : `\`${commandText(isSystem, ...args)}\` failed: ${error?.message ?? stderr.trim()}`;
}

function checkMayChange(isSystem: boolean): void {
  if (process.platform !== 'linux') throw new UserError('`kuorum service` needs Linux with systemd');
  if (isSystem && process.getuid?.() !== 0) throw new UserError('--system needs root. For a user unit, omit --system');
}

/** Writes and enables a unit that runs the cluster. A system unit runs as the user who owns `dataDir`. */
export function install(dataDir: string, { system = false, unit, dryRun }: ServiceOptions): void {
  const wanted = unit === undefined ? undefined : unitNamed(unit);
  const { name } = loadState(dataDir).config;
  const { uid } = statSync(dataDir);
  if (!system && uid !== process.getuid?.())
    throw new UserError(`${dataDir} belongs to another user. Run this as that user, or add --system`);
  const text = unitText({
    clusterName: name,
    dataDir,
    program: [process.execPath, ownProgram().file],
    environment: Object.fromEntries(
      keptVariables.flatMap((key) => (process.env[key] ? [[key, process.env[key]]] : [])),
    ),
    uid: system ? uid : undefined,
  });
  if (dryRun === true) return print(text.trimEnd());
  checkMayChange(system);
  const folder = unitFolder(system);
  const existing = unitOfCluster(folder, dataDir);
  const chosen = wanted ?? unitNamed(existing ?? (name === 'kuorum' ? name : `kuorum-${name}`));
  const file = join(folder, chosen);
  if (existing !== undefined && existing !== chosen) {
    throw new UserError(`${existing} runs this cluster already. Remove it first with \`kuorum service uninstall\``);
  }
  const isOfOther = existing === undefined && existsSync(file);
  if (isOfOther && !isOrphan(folder, chosen)) {
    throw new UserError(
      `${file} exists, and does not run this cluster. Choose another name with --unit. If its project is gone, run \`kuorum prune\` first`,
    );
  }
  makeFolderSync(folder);
  writeWholeSync(file, text, { mode: 0o644 });
  print(isOfOther ? `Replaced ${file}, whose cluster is gone` : `Wrote ${file}`);
  const failure = systemctl(system, 'enable', chosen);
  if (failure !== undefined)
    throw new UserError(`${failure}\nThe unit file was written. Retry that command once systemd runs`);
  print(
    `The cluster starts when ${system ? 'the machine starts' : 'you log in'}. To start it now: ${commandText(system, 'start', chosen)}`,
  );
  if (hasLostProject(dataDir))
    print('Its project has moved. The unit starts it only after one `kuorum up` in the new place');
  if (!system) print('To start it at boot, and keep it running after you log out: loginctl enable-linger');
}

/** Stops, disables and deletes the cluster's unit. `dataDir` is not needed with `--unit`. */
export function uninstall(dataDir: () => string, { system = false, unit }: ServiceOptions): void {
  checkMayChange(system);
  const folder = unitFolder(system);
  const known = [...ownUnits(folder).keys()];
  const chosen = unit === undefined ? unitOfCluster(folder, dataDir()) : unitNamed(unit);
  if (chosen === undefined || !known.includes(chosen)) {
    const others =
      known.length > 0
        ? `Name one of these with --unit: ${known.join(', ')}`
        : `Try it ${system ? 'without' : 'with'} --system`;
    throw new UserError(`${folder} has no ${chosen ? `Kuorum unit ${chosen}` : 'unit of this cluster'}. ${others}`);
  }
  const failure = systemctl(system, 'disable', '--now', chosen);
  rmSync(join(folder, chosen));
  if (failure === undefined) systemctl(system, 'daemon-reload');
  print(`Removed ${join(folder, chosen)}. The cluster's data is kept`);
  if (failure !== undefined) print(`${failure}\nIf the cluster still runs, stop it with \`kuorum down\``);
}

/** Tells the user about the units that remain of a deleted cluster. */
export function printLeftUnits(dataDir: string): void {
  for (const isSystem of [false, true]) {
    try {
      const unit = unitOfCluster(unitFolder(isSystem), dataDir);
      const flags = `${isSystem ? '--system ' : ''}--unit ${unit}`;
      if (unit !== undefined) print(`Its systemd unit stays. To remove it: kuorum service uninstall ${flags}`);
    } catch {
      // this user may not read the folder or one of its units
    }
  }
}
