import { execFile } from 'node:child_process';
import { mkdtempSync, readFileSync } from 'node:fs';
import { tmpdir } from 'node:os';
import { join } from 'node:path';
import { promisify } from 'node:util';
import { ociRuntimePaths } from '../../base/system/programs.ts';
import { writeMachineBundle } from './launchers.ts';
import { idMap, ownIds, type OwnIds } from './subordinate-ids.ts';

/** Runs a program with its arguments, such as a command that `AsRoot` has wrapped. */
export const runCommand = ([program = '', ...args]: readonly string[]) => promisify(execFile)(program, args);

/** Wraps a command, so that it runs as root of a user namespace, with the same files and standard streams. */
export type AsRoot = (command: readonly string[]) => readonly string[];

const byUnshare: AsRoot = (command) => ['unshare', '--user', '--map-root-user', '--map-auto', '--', ...command];

/**
 * The script that writes the id maps of a user namespace from outside it.
 * It writes the gid map first, because the program inside starts as soon as its uid is mapped.
 */
const mapFromOutside = readFileSync(new URL('./map-from-outside.sh', import.meta.url), 'utf8');

/** Maps the subordinate ids with `newuidmap`, because `unshare --map-auto` needs util-linux 2.38 or later. */
const byNewuidmap: AsRoot = (command) => {
  const { uid, gid, uids, gids } = ownIds();
  if (uids === undefined || gids === undefined) return ['false'];
  const [uidText, gidText] = [idMap(uid, uids), idMap(gid, gids)].map((ranges) => ranges.flat().join(' '));
  return ['sh', '-c', mapFromOutside, 'sh', uidText ?? '', gidText ?? '', ...command];
};

const runAndRemove = '"$1" --root "$2/state" run --bundle "$2" "${2##*/}"; code=$?; rm -rf "$2"; exit $code';

/** Runs the command in an OCI container, for systems on which only certain programs may create user namespaces. */
const byOciRuntime =
  (program: string): AsRoot =>
  (command) => {
    const bundle = mkdtempSync(join(tmpdir(), 'kuorum-as-root-'));
    writeMachineBundle(bundle, '/', command);
    return ['sh', '-c', runAndRemove, 'sh', program, bundle];
  };

/** True if the user has more than one range of subordinate ids. `unshare` maps only the first range. */
const hasMoreRanges = ({ uids = [], gids = [] }: OwnIds): boolean => uids.length > 1 || gids.length > 1;

/** Returns all methods of becoming root, in the order in which to try them. */
export const asRootMethods = (): Readonly<Record<string, AsRoot>> => ({
  ...(!hasMoreRanges(ownIds()) && { unshare: byUnshare }),
  newuidmap: byNewuidmap,
  ...Object.fromEntries(ociRuntimePaths().map((program) => [program, byOciRuntime(program)])),
});

/** Returns the uid map that a command sees when it is wrapped with `asRoot`. Empty if `asRoot` does not work. */
export async function idsAsRoot(asRoot: AsRoot): Promise<string> {
  return runCommand(asRoot(['cat', '/proc/self/uid_map'])).then(
    ({ stdout }) => stdout,
    () => '',
  );
}
