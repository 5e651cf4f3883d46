import { existsSync } from 'node:fs';
import { dirname, join } from 'node:path';
import { isSameFile } from '../../base/files/same-file.ts';
import { counted } from '../../base/text/counted.ts';
import { shellQuote } from '../../base/text/shell-quote.ts';
import { print } from '../../base/print.ts';
import { UserError, messageOf } from '../../base/user-error.ts';
import { forgetGoneClusters, knownClusters, runningComponents } from '../../cluster/cluster.ts';
import { hasLostProject, linkTarget, loadState, mayBeUnmounted, originOf } from '../../cluster/files.ts';
import { canAsk, confirm } from '../ask.ts';
import { alignColumns } from '../../base/text/align-columns.ts';
import { wantsJson } from '../wants-json.ts';
import { deleteCluster } from './reset.ts';

interface Entry {
  readonly dataDir: string;
  readonly state: 'running' | 'stopped' | 'unreadable';
  /** why it is unreadable */
  readonly problem?: string;
  readonly name?: string;
  readonly replicas?: number;
  readonly nodes?: number;
  readonly server?: string;
  readonly kubeconfig?: string;
  /** the folder in which the user runs `kuorum up`; null if the user has chosen the data folder explicitly */
  readonly project?: string | null;
  readonly isProjectGone?: boolean;
}

function entryOf(dataDir: string): Entry {
  try {
    const layout = loadState(dataDir);
    const { config, balancerUrl: server, kubeconfig } = layout;
    const { links } = originOf(dataDir);
    return {
      name: config.name,
      state: runningComponents(layout).length > 0 ? 'running' : 'stopped',
      replicas: config.machines === undefined ? config.replicas : layout.replicas.length,
      nodes: config.machines === undefined ? config.nodes.count : layout.nodes.length,
      server,
      kubeconfig,
      dataDir,
      project: links === undefined ? null : dirname(links),
      isProjectGone: hasLostProject(dataDir),
    };
  } catch (error) {
    return { dataDir, state: 'unreadable', problem: messageOf(error) };
  }
}

function tableOf(entries: readonly Entry[]): string {
  const rows = entries.map(({ name, state, replicas, nodes, server, project, dataDir, isProjectGone }) => [
    ...[name, state, replicas, nodes, server].map((cell) => String(cell ?? '-')),
    `${project ?? dataDir}${isProjectGone ? ' (gone)' : ''}`,
  ]);
  return alignColumns([['NAME', 'STATE', 'REPLICAS', 'NODES', 'SERVER', 'FOLDER'], ...rows]).join('\n');
}

const movedNote = 'A project that you have moved counts as gone until you run `kuorum up` in it.';

/** True if the current folder, or one above it, is a project that links to this cluster. */
function isLinkedHere(dataDir: string): boolean {
  for (let project = '.'; ; project = join(project, '..')) {
    const target = linkTarget(join(project, '.kuorum'));
    if (target !== undefined && isSameFile(target, dataDir)) return true;
    if (!existsSync(project) || isSameFile(project, '/')) return false;
  }
}

/** True if `prune` deletes the cluster. For a cluster whose project may only be unmounted, prints why it stays. */
function checkPrunable({ dataDir, project, isProjectGone }: Entry): boolean {
  if (!isProjectGone) return false;
  if (!mayBeUnmounted(dataDir)) return true;
  print(
    `\`kuorum prune\` keeps the cluster of ${project}, because that project may be on an unmounted disk. ` +
      `If you have deleted the project, run \`kuorum reset --data-dir ${shellQuote(dataDir)}\``,
  );
  return false;
}

/** `kuorum list` */
export function list(output: string | undefined): void {
  const isJson = wantsJson(output);
  const entries = knownClusters().map(entryOf);
  if (isJson) return print(JSON.stringify(entries, null, 2));
  print(entries.length === 0 ? 'No clusters; `kuorum up` creates one' : tableOf(entries));
  for (const { problem } of entries) if (problem !== undefined) print(`\n${problem}`);
  const gone = entries.filter(checkPrunable);
  if (gone.length > 0)
    print(`\n\`kuorum prune\` deletes ${counted(gone.length, 'cluster')} whose project is gone\n${movedNote}`);
}

/** `kuorum prune` */
export async function prune(yes: boolean): Promise<void> {
  forgetGoneClusters();
  const entries = knownClusters().map(entryOf);
  if (!entries.some(({ isProjectGone }) => isProjectGone))
    return print('Nothing to delete: the project folder of every cluster still exists');
  const gone = entries.filter(checkPrunable);
  if (gone.length === 0) return;
  if (gone.some(({ dataDir }) => isLinkedHere(dataDir))) {
    throw new UserError(
      'nothing was deleted: this project has moved, so its cluster counts as gone. First keep it with `kuorum up`, or delete it with `kuorum reset`',
    );
  }
  if (!yes) {
    print(`${tableOf(gone)}\n\n${movedNote}`);
    if (!canAsk()) throw new UserError('nothing was deleted; add --yes to delete these clusters with all their data');
    await confirm('Delete these clusters with all their data?', 'deleted');
  }
  for (const { dataDir } of gone) if (hasLostProject(dataDir) && !mayBeUnmounted(dataDir)) await deleteCluster(dataDir);
}
