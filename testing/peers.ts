import { accessSync, constants } from 'node:fs';
import { delimiter, join } from 'node:path';

/** The folder in which `npm run peers` installs the upstream programs that Debian does not package. */
const installFolder = process.env['KUORUM_PEERS'] ?? '/opt/kuorum-peers/bin';

function isProgram(path: string): boolean {
  try {
    accessSync(path, constants.X_OK);
    return true;
  } catch {
    return false;
  }
}

/**
 * Returns the path of an upstream program that tests compare with, from PATH or from the folder of `npm run peers`
 * (tools/install-peers.sh). The names `etcd` and `etcdctl` find the system's version; a name like `etcd-3.7` finds that
 * minor version. Undefined if the program is missing (see `skipUnlessInstalled`).
 */
export function findPeer(name: string): string | undefined {
  const folders = [...(process.env['PATH'] ?? '').split(delimiter).filter((folder) => folder !== ''), installFolder];
  return folders.map((folder) => join(folder, name)).find(isProgram);
}

/**
 * Returns the option `skip` for a test that needs all these programs: false, or a reason that names the missing ones.
 */
export function skipUnlessInstalled(...names: readonly string[]): false | string {
  const absent = names.filter((name) => findPeer(name) === undefined);
  return absent.length > 0 && `${absent.join(' and ')} not installed`;
}

/**
 * The etcdctl programs to test: by default the system's own. etcdctl-releases.peers.test.ts selects other releases
 * through KUORUM_ETCDCTL.
 */
export const etcdctlReleases = (): readonly string[] => (process.env['KUORUM_ETCDCTL'] ?? 'etcdctl').split(',');
