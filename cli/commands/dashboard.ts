import { dirname, join } from 'node:path';
import { fileURLToPath } from 'node:url';
import { untilAborted, linkedAbort } from '../../base/abort.ts';
import { abortOnEndSignals } from '../../base/system/end-signals.ts';
import { print } from '../../base/print.ts';
import { UserError } from '../../base/user-error.ts';
import { loadUsersCluster } from '../../client/users-kubeconfig.ts';
import type { ClusterPlace, Layout } from '../../cluster/files.ts';
import { startDashboard, type Dashboard } from '../../dashboard/proxy/dashboard.ts';
import { loadChosenCluster } from '../choice/kube-access.ts';
import { folderCluster, hasReplicasAt } from '../choice/folder-cluster.ts';
import { colors as pc } from '../colors.ts';
import { chosenKubeconfigs } from '../dashboard/chosen-kubeconfig.ts';
import { clusterReplicas } from '../dashboard/cluster-replicas.ts';
import { listenToKeys } from '../dashboard/terminal-keys.ts';
import { openBrowser } from '../dashboard/open-browser.ts';

export interface DashboardFlags extends ClusterPlace {
  readonly kubeconfig?: string;
  readonly context?: string;
  readonly port?: number;
  readonly readOnly?: boolean;
  readonly teach?: boolean;
  /** false with --no-open */
  readonly open?: boolean;
}

/** The folder with the dashboard's built web assets: `dist/dashboard`, next to the JavaScript bundle. */
export const pageFolder =
  import.meta.url === undefined
    ? join(__dirname, 'dashboard')
    : join(dirname(dirname(dirname(fileURLToPath(import.meta.url)))), 'dist', 'dashboard');

async function show(dashboard: Dashboard, wantsBrowser: boolean): Promise<void> {
  const link = dashboard.newLink();
  const isOpen = wantsBrowser && (await openBrowser(link));
  print(`${isOpen ? 'Opening' : 'Open'} ${pc.cyan(link)}`);
}

/**
 * Returns a function that opens a cluster's dashboard in the browser. The first call starts its server in this process.
 */
export function dashboardOpener({ kubeconfig, dataDir }: Layout): () => Promise<void> {
  let running: Promise<Dashboard> | undefined;
  return async () => {
    const { config, context: cluster, namespace } = loadUsersCluster([kubeconfig]);
    const replicas = clusterReplicas(dataDir, false);
    const settings = { config, cluster, namespace, replicas, port: 0, isReadOnly: false, pageFolder };
    running ??= startDashboard(settings);
    await show(await running, true);
  };
}

/** Serves the dashboard until Ctrl-C. */
export async function dashboard(flags: DashboardFlags): Promise<void> {
  const isNamed = flags.dataDir !== undefined || flags.file !== undefined;
  const own = folderCluster(flags);
  const paths = isNamed
    ? chosenKubeconfigs(flags.kubeconfig, own?.kubeconfig, {})
    : chosenKubeconfigs(flags.kubeconfig, own?.kubeconfig, process.env, flags.context);
  const { config, context, namespace } = loadChosenCluster(paths, flags.context);
  // the kubeconfig may point to a different cluster than the one that belongs to the project folder
  const isOwn = own !== undefined && hasReplicasAt(own, config.servers[0]);
  const replicas = isOwn ? clusterReplicas(own.dataDir, flags.teach === true) : undefined;
  if (flags.teach === true && !isOwn)
    throw new UserError('--teach needs a cluster that `kuorum up` runs on this machine');
  const { controller: end } = linkedAbort([abortOnEndSignals()]);
  const { port = 0, readOnly: isReadOnly = false, open = true } = flags;
  const settings = { config, cluster: context, namespace, port, isReadOnly, pageFolder, replicas };
  const running = await startDashboard(settings).catch((error: NodeJS.ErrnoException) => {
    if (error.code === 'EADDRINUSE') throw new UserError(`port ${port} is taken; choose another with --port`);
    if (error.code === 'EACCES' && error.syscall === 'listen')
      throw new UserError(`this user may not open port ${port}; choose 1024 or higher with --port`);
    if (error.code === 'ERR_SOCKET_BAD_PORT') throw new UserError(`--port must be at most 65535, not ${port}`);
    throw error;
  });
  print(`${pc.bold(context)}  ${config.servers[0] ?? ''}${isReadOnly ? '  (read-only)' : ''}`);
  await show(running, open);
  const hasKeys = listenToKeys((key) => {
    if (key === 'q') end.abort();
    else if (key === 'o') void show(running, open);
  });
  if (hasKeys) print(pc.dim('The link works once. Press o for a new link, q to quit'));
  await untilAborted(end.signal);
  await running.close();
  process.exit(0);
}
