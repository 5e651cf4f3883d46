import { closeSync, existsSync, rmSync, mkdirSync, renameSync, statSync } from 'node:fs';
import { dirname, join } from 'node:path';
import { sleep } from '../../base/clock.ts';
import { searchPath } from '../../base/system/programs.ts';
import { shellQuote } from '../../base/text/shell-quote.ts';
import { halvesOf } from '../../node/cri/pod-addresses.ts';
import { ClusterNamespaces } from '../../node/namespaces/cluster-namespaces.ts';
import { runtimeFolder } from '../../node/namespaces/node-script.ts';
import { hasServiceRules, refusedVariable } from '../../node/proxy/nftables/nft.ts';
import { imagesFolder } from '../../node/images/images-folder.ts';
import { hiddenPathsVariable } from '../../node/runtime/hiding/path-rules.ts';
import { kubeletFolderVariable } from '../../node/runtime/on-machine.ts';
import { UserError, throwUserError } from '../../base/user-error.ts';
import { linkedMtu, vxlanMtu } from '../state/config/machine-table.ts';
import { namesIn } from '../state/folders/folder-content.ts';
import { keepKubeletConfiguration, kubeletConfigurationOf } from '../state/layout/kubelet-configuration.ts';
import { everyPlace, routerName, type Layout, type NodePlace } from '../state/layout/layout.ts';
import { programFolders } from '../../base/own-program.ts';
import { machineRangeOf } from '../state/layout/machine-range.ts';
import type { RuntimeChoice } from './runtime/choose-runtime.ts';
import { hiddenPathsOf, movedVolumes } from './hidden-paths.ts';
import { logFileOf, noteStart, openLogToStart, programOf, startProcess, stateOf } from './processes.ts';
import type { ComponentProgram } from './processes.ts';

/** Returns the Linux namespaces in which the router and the nodes with real containers run. */
export function namespacesOf(layout: Layout): ClusterNamespaces {
  return new ClusterNamespaces({
    folder: join(layout.runDir, 'ground'),
    stateFile: layout.stateFile,
    writable: [
      layout.dataDir,
      ...movedVolumes(layout.volumesDir),
      imagesFolder(),
      ...layout.config.nodes.writablePaths,
    ],
    visible: [...programFolders(), ...layout.config.nodes.readablePaths],
    apiAddresses: [
      ...layout.apiAddresses,
      ...layout.apiServiceAddresses,
      ...layout.dnsServiceAddresses,
      ...everyPlace(layout).flatMap(({ addresses }) => addresses),
    ],
  });
}

/** Chooses the node's runtime. On an error, returns undefined: the node's own process will report the error. */
async function chosenRuntime(layout: Layout, node: NodePlace): Promise<RuntimeChoice | undefined> {
  const { runtimeForNode } = await import('./runtime/choose-runtime.ts');
  return runtimeForNode(layout, node).catch(() => undefined);
}

/** Environment variables that point to host folders. These folders do not exist inside a node. */
const machineFolderVariables = ['TMPDIR', 'TMP', 'TEMP', 'XDG_RUNTIME_DIR'];

/** Returns shell commands that set the program's environment and then `exec` it. */
export function programText({ words, environment }: ComponentProgram, logFile: string): string {
  const exports = Object.entries(environment)
    .filter(([name]) => !machineFolderVariables.includes(name) && /^[A-Za-z_]\w*$/.test(name))
    // unset explicitly, because the shell inherits the variables of the command that created the namespaces
    .map(([name, value]) => (value === undefined ? `unset ${name}` : `export ${name}=${shellQuote(value)}`));
  return [
    `unset ${machineFolderVariables.join(' ')} NODE_EXTRA_CA_CERTS`,
    ...exports,
    `exec ${words.map(shellQuote).join(' ')} >>${shellQuote(logFile)} 2>&1`,
  ].join('\n');
}

const pollMs = 5;
const pollsMax = 1000;
const begunFileOf = ({ runDir }: Layout): string => join(runDir, `${routerName}.begun`);

/**
 * Returns the shell program that runs the router process in the outer network namespace, and restarts it whenever it
 * exits.
 */
const routerText = (layout: Layout): string => `again=false
while :; do
(
true >${shellQuote(begunFileOf(layout))}
if $again; then sleep 1; fi
${programText(programOf(layout, routerName), logFileOf(layout, routerName))}
)
again=true
done`;

/** Router starts in progress, by cluster folder. Nodes that start together share one start. */
const routerStarts = new Map<string, Promise<void>>();

async function startRouter(layout: Layout): Promise<void> {
  if (stateOf(layout, routerName).pid !== undefined) return;
  const { log, logBytes } = openLogToStart(layout, routerName);
  closeSync(log);
  rmSync(begunFileOf(layout), { force: true });
  const shell = await namespacesOf(layout).ensureService(routerName, routerText(layout));
  noteStart(layout, routerName, shell, logBytes, true);
  // wait until the shell has started the router, because until then the router's status is "stopped"
  for (let polls = 0; polls < pollsMax && !existsSync(begunFileOf(layout)); polls++) await sleep(pollMs);
}

function ensureRouter(layout: Layout): Promise<void> {
  const begun = routerStarts.get(layout.dataDir);
  if (begun !== undefined) return begun;
  const begins = startRouter(layout).finally(() => routerStarts.delete(layout.dataDir));
  routerStarts.set(layout.dataDir, begins);
  return begins;
}

/**
 * Returns the folder of the node's static pods. It must be mounted into the node, because it may lie in a folder such
 * as /tmp, which the node hides with its own mount.
 */
function staticPodFolder(node: NodePlace): string[] {
  const { staticPodPath: path } = kubeletConfigurationOf(node);
  if (path === '') return [];
  return [statSync(path).isDirectory() ? path : dirname(path)];
}

/** Throws if a host path that is configured for real containers does not exist. */
export function checkMachinePaths({ nodes }: Layout['config']): void {
  if (nodes.runtime !== 'auto' && nodes.runtime !== 'oci') return;
  for (const key of ['writablePaths', 'readablePaths'] as const) {
    const missing = nodes[key].find((path) => !existsSync(path));
    if (missing === undefined) continue;
    throw new UserError(
      `nodes.${key} names ${missing}, which does not exist. Create it, or remove it from cluster.yaml`,
    );
  }
}

/** True if a node's init process still has a deleted folder mounted. No kubelet can work in its namespaces. */
function hasLostFiles(initPid: number | undefined): boolean {
  if (initPid === undefined) return false;
  try {
    return statSync(`/proc/${initPid}/root${runtimeFolder}`, { throwIfNoEntry: false }) === undefined;
  } catch {
    return false; // we cannot inspect the node's files, so keep its containers running
  }
}

/** Moves the volumes that version 0.1.0 kept in a node's own folder. Real containers see only the shared folder. */
function shareOldVolumes({ volumesDir }: Layout, { dir }: NodePlace): void {
  for (const name of namesIn(join(dir, 'volumes'))) {
    if (!name.startsWith('pvc-') || existsSync(join(volumesDir, name))) continue;
    mkdirSync(volumesDir, { recursive: true });
    renameSync(join(dir, 'volumes', name), join(volumesDir, name));
  }
}

const startsInProgress = new Set<Promise<void>>();

/** Waits for the starts that this process has begun. Until then, a stop would miss the processes that they create. */
export const untilStartsSettle = (): Promise<unknown> => Promise.allSettled(startsInProgress);

/** Starts a component that outlives this process. A node with real containers runs in its own Linux namespaces. */
export function startComponent(layout: Layout, component: string): Promise<void> {
  const start = launch(layout, component).finally(() => startsInProgress.delete(start));
  startsInProgress.add(start);
  return start;
}

async function launch(layout: Layout, component: string): Promise<void> {
  if (component === routerName) return ensureRouter(layout);
  const node = layout.nodes.find(({ name }) => name === component);
  if (node !== undefined) keepKubeletConfiguration(layout, node);
  if (node !== undefined) checkMachinePaths(layout.config);
  const runtime = node && (await chosenRuntime(layout, node));
  if (node === undefined || runtime?.endpoint !== 'oci') return startProcess(layout, component);
  const { log, logBytes } = openLogToStart(layout, component);
  closeSync(log);
  mkdirSync(imagesFolder(), { recursive: true, mode: 0o700 });
  const { name, dir, addresses, podCidr } = node;
  shareOldVolumes(layout, node);
  const namespaces = namespacesOf(layout);
  const former = namespaces.initOf(name);
  if (hasLostFiles(former.pid)) await former.kill();
  const init = await namespaces
    .ensureNode({
      name,
      files: dir,
      addresses,
      podCidr,
      simulatedPodCidr: halvesOf(podCidr)[1],
      machineRange: hasServiceRules(runtime.refusedRules) ? machineRangeOf(layout) : undefined,
      visible: staticPodFolder(node),
      mtu: layout.config.network.vxlan ? vxlanMtu : layout.config.machines && linkedMtu,
    })
    .catch(throwUserError);
  await ensureRouter(layout);
  const { words, environment } = programOf(layout, component);
  const inNode = {
    words: [...words, '--in-node'],
    environment: {
      ...environment,
      PATH: searchPath(),
      [refusedVariable]: runtime.refusedRules?.join(',') ?? '',
      [hiddenPathsVariable]: JSON.stringify(hiddenPathsOf(layout)),
      [kubeletFolderVariable]: join(dir, 'kubelet'),
      KUORUM_IMAGES: imagesFolder(),
    },
  };
  const pid = await init.run('kubelet', programText(inNode, logFileOf(layout, component)));
  noteStart(layout, component, pid, logBytes);
}
