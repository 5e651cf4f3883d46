import { existsSync } from 'node:fs';
import { delimiter, dirname, join } from 'node:path';
import { isDeepStrictEqual } from 'node:util';
import { messageOf } from '../../base/message-of.ts';
import { shownUrl } from '../../base/http/shown-url.ts';
import {
  exportSettingsOf,
  exportVariablesIn,
  keptExportVariables,
  nodeNotes,
  runtimeNoteOf,
  serviceUrlOf,
  awaitedMachines,
  awaitedText,
  votersOf,
} from '../../cluster/cluster.ts';
import { type ClusterConfig, type Layout, hasOwnStore, parseClusterConfig } from '../../cluster/files.ts';
import { colors as pc } from '../colors.ts';
import { shellQuote } from '../../base/text/shell-quote.ts';
import { kubeconfigLine } from './kubeconfig-line.ts';

/** Returns `npx kuorum` if we run from a checkout or through npx, where `kuorum` is not in PATH; else `kuorum`. */
export function commandName(program = process.argv[1] ?? ''): string {
  const isCheckout = existsSync(join(dirname(program), '..', 'tools', 'build.mjs'));
  return isCheckout || process.env['npm_command'] === 'exec' ? 'npx kuorum' : 'kuorum';
}

/** Returns a warning if the OTEL_ variables of `environment` have no effect, because the cluster keeps others. */
export function keptVariablesLines(kept: NodeJS.ProcessEnv | undefined, environment = process.env): string[] {
  const own = exportVariablesIn(environment);
  if (kept === undefined || Object.keys(own).length === 0 || isDeepStrictEqual(own, kept)) return [];
  return ['The cluster keeps its original OTEL_ variables. To change them, run `kuorum down` and `kuorum up`'];
}

/** Says where a newly started balancer exports logs. An OTEL_ variable may have enabled the export unnoticed. */
function destinationLines(otlp: ClusterConfig['otlp'], environment: NodeJS.ProcessEnv): string[] {
  try {
    const settings = exportSettingsOf(otlp, environment);
    if (settings !== undefined) return [`Logs go to ${shownUrl(settings.url)}`, ...settings.notes.map(pc.yellow)];
    if (isDeepStrictEqual(otlp, parseClusterConfig('', 'defaults').otlp)) return [];
    return [pc.yellow('Logs are not sent: the other otlp settings need --otlp-endpoint or otlp.endpoint')];
  } catch (error) {
    return [pc.yellow(`Logs are not sent: ${messageOf(error)}`)];
  }
}

/** Returns the lines of `up` about the export of logs. `kept` has the OTEL_ variables of a running cluster. */
export function logsLines(
  otlp: ClusterConfig['otlp'],
  environment: NodeJS.ProcessEnv,
  isBalancerNew: boolean,
  kept?: NodeJS.ProcessEnv,
): string[] {
  // a balancer of an older version has not saved its variables
  if (!isBalancerNew) return keptVariablesLines(kept ?? {}, environment);
  return [...destinationLines(otlp, kept ?? environment), ...keptVariablesLines(kept, environment)];
}

/** Returns the message of `up` when the cluster is ready: the kubeconfig's path, and commands to try. */
export function greeting(layout: Layout, ms: number, isBalancerNew: boolean): string {
  const kuorum = commandName();
  const awaited = awaitedMachines(layout);
  if (awaited.length > 0)
    return pc.yellow(
      `Started, but ${awaitedText(awaited)}. The cluster becomes ready by itself when those machines are back. If their addresses have changed, run \`kuorum machine find ADDRESS\`. If they have removed this machine, run \`kuorum reset\``,
    );
  // without KUBECONFIG, a command does not find a cluster in a named folder
  const at = layout.kubeconfig.includes(delimiter) ? ` --data-dir ${shellQuote(layout.dataDir)}` : '';
  const services = layout.nodes.length === 0 ? undefined : serviceUrlOf(layout);
  const command = (text: string, why: string): string => `  ${pc.cyan(`${text}  `.padEnd(58))}${pc.dim(why)}`.trimEnd();
  return [
    '',
    `${pc.green('Ready')} in ${(ms / 1000).toFixed(1)} s. kubeconfig: ${pc.bold(layout.kubeconfig)}`,
    ...(services === undefined ? [] : [`Services open at ${services}`]),
    ...logsLines(layout.config.otlp, process.env, isBalancerNew, keptExportVariables(layout)),
    '',
    command(kubeconfigLine(layout.kubeconfig), ''),
    command('kubectl get nodes', 'the nodes'),
    command('kubectl create deployment web --image=nginx --replicas=3', 'some pods'),
    layout.replicas.length > 1 && votersOf(layout).length > 2 && hasOwnStore(layout.config)
      ? command(`${kuorum} kill leader${at} && ${kuorum} status${at}`, 'nothing is lost')
      : command(`${kuorum} status${at}`, 'the components'),
    '',
    ...nodeNotes(layout.nodes.map((node) => ({ name: node.name, note: runtimeNoteOf(node) }))).flatMap((line) => [
      pc.yellow(line),
      '',
    ]),
  ].join('\n');
}
