import { didYouMean } from '../../base/text/suggest.ts';
import { UserError } from '../../base/user-error.ts';
import { dataDirOf, loadState, releasedName } from '../../cluster/files.ts';
import { componentLog } from './component-log.ts';
import { printPodLogs, type PodLogsFlags } from './pod-logs.ts';
import { ownComponents } from '../../cluster/cluster.ts';

const componentName = /^((replica|node)-\d+|front|boundary)$/;
const podFlags = [
  'namespace',
  'allNamespaces',
  'selector',
  'container',
  'previous',
  'deleted',
  'kubeconfig',
  'context',
  'maxLogRequests',
] as const;

/** Returns the components of the cluster in the data directory, or [] if there is no cluster. */
function componentsHere(flags: PodLogsFlags): readonly string[] {
  try {
    return ownComponents(loadState(dataDirOf(flags)));
  } catch {
    return [];
  }
}

/** Prints the log of a component, or the logs of pods. */
export async function logs(what: string | undefined, flags: PodLogsFlags): Promise<void> {
  const isAboutPods = podFlags.some((flag) => flags[flag] !== undefined);
  if (what === undefined && !isAboutPods && flags.timestamps !== true) {
    throw new UserError(
      'which logs? Name a workload (deployment/web), a pattern of pod names or a component (node-1), or use -l or -A',
    );
  }
  if (what === undefined || what.includes('/')) return printPodLogs(what, flags);
  if (isAboutPods) {
    const hint = `. For the log of the component ${what}, leave out the options for pods, such as -n and --previous`;
    return printPodLogs(what, flags, componentName.test(what) ? hint : '');
  }
  const components = componentsHere(flags);
  if (components.includes(what) || componentName.test(what)) return componentLog(dataDirOf(flags), what, flags);
  // `balancer` and `router` are aliases of the components `front` and `boundary`, but pods may have these names too
  if (releasedName(what) !== what) {
    return printPodLogs(what, flags, `. For the cluster's own ${what}, use \`kuorum logs ${releasedName(what)}\``);
  }
  return printPodLogs(what, flags, `, and "${what}" is not a component of this cluster${didYouMean(what, components)}`);
}
