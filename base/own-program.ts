import { statSync } from 'node:fs';
import { dirname, join } from 'node:path';
import { fileURLToPath } from 'node:url';
import { stampOf } from './files/file-stamp.ts';

/** The folder of this installation. When bundled, this code runs from `dist` and has no `import.meta.url`. */
const root =
  import.meta.url === undefined
    ? dirname(__dirname)
    : dirname(fileURLToPath(new URL('../package.json', import.meta.url)));
const installed = join(root, 'bin', 'run-bundle.cjs');
const fromSources = join(root, 'cli', 'main.ts');
/** Each component has its own heap flags, which the processes that it starts must not inherit. */
const heapFlag = /^--(no-memory-reducer|optimize-for-size|max-semi-space-size=1)$/;

export interface OwnProgram {
  readonly file: string;
  /** flags for Node.js, before the file */
  readonly flags: readonly string[];
}

/**
 * Returns the `kuorum` program with which to start a cluster's processes. If this process is `kuorum` (installed or run
 * from source), the result is this process's script. If another program, such as a test, starts the cluster, the result
 * is the installed command.
 */
export function ownProgram(): OwnProgram {
  const started = process.argv[1] ?? '';
  const isKuorum = started === installed || started === fromSources;
  const flags = process.execArgv.filter((flag) => !heapFlag.test(flag));
  return isKuorum ? { file: started, flags } : { file: installed, flags: [] };
}

const programFiles = [join(root, 'dist', 'kuorum.cjs'), process.execPath];

/** Returns a fingerprint of the installed Kuorum and Node.js. It changes even if the same version is reinstalled. */
export const ownBuild = (): string => stampOf(programFiles);

/** Returns the folders that must be visible inside a node, so that it can run Kuorum. */
export const programFolders = (): string[] => [dirname(process.execPath), root];

/**
 * Returns a file of Kuorum or Node.js that is missing or different below `otherRoot`, the root folder of another
 * process. It does not compare inode numbers, because an overlay mount may change them.
 */
export const programFileUnseenIn = (otherRoot: string): string | undefined =>
  programFiles.find((file) => {
    const [own, seen] = [file, otherRoot + file].map((path) => statSync(path, { throwIfNoEntry: false }));
    return own?.size !== seen?.size || own?.mtimeMs !== seen?.mtimeMs;
  });
