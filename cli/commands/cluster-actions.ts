import { readFileSync } from 'node:fs';
import { print, notice } from '../../base/print.ts';
import { findingText } from '../../base/system/finding.ts';
import { longWaits } from '../../base/time/long-wait.ts';
import { UserError, messageOf } from '../../base/user-error.ts';
import { changeCluster, reportLongWaits } from '../choice/change-cluster.ts';
import {
  Cluster,
  checkRunFiles,
  endStart,
  hasWholeKubeconfig,
  healReplicas,
  healingText,
  healingsOf,
  isInFleet,
  isRejoining,
  keptExportVariables,
  knownComponent,
  requireLocalComponent,
  mergeKubeconfig,
  mergedText,
  missingMajority,
  noteStarted,
  ownComponents,
  renewLinks,
  replicasToHeal,
  withClusterLock,
  writeKubeconfig,
  isSingleProcess,
  refuseOtherCluster,
  refuseSingleProcess,
  singleProcessText,
} from '../../cluster/cluster.ts';
import {
  DamagedStateError,
  loadState,
  loadStateOrDefaults,
  isRootOnUsersCluster,
  refuseRoot,
  pausedText,
  plainName,
} from '../../cluster/files.ts';
import type { Layout } from '../../cluster/files.ts';
import { checkCertificates } from '../doctor/certificate-check.ts';
import { statusText } from '../status/status-text.ts';
import { wantsJson } from '../wants-json.ts';
import { keptVariablesLines } from './greeting.ts';

/** Resolves a component's name: `leader` means the current leader's replica, and `2` means replica-2. */
async function componentNamed(cluster: Cluster, target: string): Promise<string> {
  refuseSingleProcess(cluster.layout);
  if (target === 'leader') {
    const leader = await cluster.leader();
    if (leader === undefined) throw new UserError('the cluster has no leader at the moment; see `kuorum status`');
    return componentNamed(cluster, leader);
  }
  const name = /^\d+$/.test(target) ? `replica-${target}` : target;
  requireLocalComponent(cluster.layout, name);
  return knownComponent(cluster.layout, name, ['leader']);
}

const processText = (pid: number, signal: string): string => ` (pid ${pid}, ${signal})`;

export async function kill(dataDir: string, target: string, kubeletOnly: boolean): Promise<void> {
  const cluster = Cluster.open(dataDir);
  const component = await componentNamed(cluster, target);
  const pid = await cluster.kill(component, kubeletOnly);
  const killed = `killed${pid === undefined ? '' : processText(pid, 'SIGKILL')}`;
  if (!kubeletOnly) return print(`${plainName(component)} ${killed}`);
  print(`kubelet of ${component} ${killed}`);
  print(`Its real containers, if any, keep running. To start the kubelet again: \`kuorum start ${component}\``);
}

export async function pause(dataDir: string, target: string): Promise<void> {
  const cluster = Cluster.open(dataDir);
  const component = await componentNamed(cluster, target);
  const pid = await cluster.pause(component);
  print(`${plainName(component)} paused${pid === undefined ? '' : processText(pid, 'SIGSTOP')}`);
}

export async function resume(dataDir: string, target: string): Promise<void> {
  const cluster = Cluster.open(dataDir);
  const paused = ownComponents(cluster.layout).filter((name) => cluster.stateOf(name).state === 'paused');
  const [replica, ...others] = cluster.layout.replicas.filter(({ name }) => paused.includes(name));
  // `resume leader` undoes `pause leader`, although another replica leads by now
  const meant = target === 'leader' && others.length === 0 ? replica?.name : undefined;
  const component = meant ?? (await componentNamed(cluster, target));
  const pid = await cluster.resume(component);
  if (pid === undefined) print(`${component} works again`);
  else if (paused.includes(component)) print(`${plainName(component)} resumed${processText(pid, 'SIGCONT')}`);
  else print([`${plainName(component)} was not paused`, ...paused.map(pausedText)].join('\n'));
}

export async function stop(dataDir: string, target: string): Promise<void> {
  const component = await changeCluster(dataDir, async (layout) => {
    const cluster = new Cluster(layout);
    const named = await componentNamed(cluster, target);
    await longWaits.during(`${named} to stop`, cluster.stop([named]));
    return named;
  });
  print(`${plainName(component)} stopped`);
}

/** Starts a component. A replica whose data is damaged or lost is healed: it rejoins as a new member. */
export async function start(dataDir: string, target: string): Promise<void> {
  const cluster = Cluster.open(dataDir);
  const component = await componentNamed(cluster, target);
  refuseOtherCluster(cluster.layout);
  for (const line of keptVariablesLines(keptExportVariables(cluster.layout))) print(line);
  const before = healingsOf(cluster.layout)[component]?.at;
  try {
    if (!isRejoining(cluster.layout, component)) return await startWithoutHealing(dataDir, component);
  } catch (error) {
    // the balancer process also heals replicas, and may have healed this one in the meantime
    const isHealed = healingsOf(cluster.layout)[component]?.at !== before;
    if (!isHealed && !replicasToHeal(cluster.layout).includes(component)) throw error;
    print(`${component} must rejoin as a new member, because its data is damaged or lost`);
  }
  await healReplicas(cluster.layout, { say: print, withLock: (step) => changeCluster(dataDir, step) }).catch(
    (error: unknown) => {
      throw new UserError(`${component} cannot heal yet: ${messageOf(error)}`, 1, { cause: error });
    },
  );
  const healing = healingsOf(cluster.layout)[component];
  if (healing !== undefined) print(healingText(component, healing));
}

async function startWithoutHealing(dataDir: string, component: string): Promise<void> {
  // release the lock before waiting: the component may depend on others, which another command must be able to start
  const { layout, begun } = await changeCluster(dataDir, async (layout) => {
    const cluster = new Cluster(layout);
    if (!isInFleet(layout, component)) return { layout, begun: await cluster.beginStart(component) };
    await cluster.startComponent(component);
    print(`${component} works again`);
    return { layout, begun: undefined };
  });
  if (begun === undefined) return;
  const missing = missingMajority(layout);
  const isComponent = ({ name }: { readonly name: string }): boolean => name === component;
  if (missing !== undefined && layout.nodes.some(isComponent))
    return print(`${component} started, but cannot become ready yet: ${missing}`);
  if (missing !== undefined && layout.replicas.some(isComponent))
    print(`${component} is waiting for other replicas: ${missing}`);
  const ms = await endStart(layout, begun);
  // record the first start, so that a missing Raft log counts as data loss from now on
  await changeCluster(dataDir, (now) => Promise.resolve(noteStarted(now)));
  print(`${plainName(begun.component)} ready after ${(ms / 1000).toFixed(2)} s`);
}

export async function down(dataDir: string): Promise<void> {
  const stopAll = async (layout: Layout): Promise<void> => {
    await longWaits.during('the components to stop', new Cluster(layout).stop());
    noteStarted(layout); // the command that started the replicas may have died before it recorded their start
    print(`${layout.config.name} stopped; its data is kept in ${layout.dataDir}`);
  };
  // root skips `changeCluster` on another user's cluster, because it could leave files there that root owns
  const stopping = isRootOnUsersCluster(dataDir)
    ? withClusterLock(dataDir, () => stopAll(loadState(dataDir)))
    : changeCluster(dataDir, stopAll);
  await stopping.catch(async (error: unknown) => {
    if (!(error instanceof DamagedStateError)) throw error;
    // the run files name the processes, so they can be stopped without the settings
    await withClusterLock(dataDir, () => new Cluster(loadStateOrDefaults(dataDir)).stop());
    print(`The cluster stopped; its data is kept in ${dataDir}`);
    notice(error.message);
  });
}

export async function status(dataDir: string, output: string | undefined): Promise<void> {
  const isJson = wantsJson(output);
  reportLongWaits();
  const cluster = Cluster.open(dataDir);
  if (isSingleProcess(cluster.layout)) {
    if (!isJson) return print(singleProcessText);
    notice(singleProcessText);
  }
  const current = await cluster.status();
  print(isJson ? JSON.stringify(current, null, 2) : statusText(current));
  for (const finding of checkRunFiles(cluster.layout)) notice(findingText(finding));
  if (current.leaders !== null || current.front.state !== 'running') return;
  // the API may seem silent only because this command lacks a certificate
  const certificates = checkCertificates(cluster.layout);
  if (certificates.state !== 'ok') notice(findingText(certificates));
}

export interface KubeconfigOptions {
  path?: boolean;
  /** the file to merge into; true means kubectl's default kubeconfig */
  merge?: string | true;
  context?: string;
}

export async function kubeconfig(dataDir: string, { path, merge, context }: KubeconfigOptions): Promise<void> {
  const layout = loadState(dataDir);
  if (merge !== undefined || !hasWholeKubeconfig(layout)) refuseRoot(dataDir);
  if (merge === undefined) {
    if (context !== undefined) throw new UserError('--context needs --merge, too');
    if (!hasWholeKubeconfig(layout)) writeKubeconfig(layout);
    process.stdout.write(path === true ? `${layout.kubeconfig}\n` : readFileSync(layout.kubeconfig, 'utf8'));
    return;
  }
  const merged = await mergeKubeconfig(layout, { file: merge === true ? undefined : merge, context });
  renewLinks(layout.dataDir);
  print(mergedText(layout, merged));
}
