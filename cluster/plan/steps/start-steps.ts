/** The steps that prepare, start and stop the components of this machine. */
import { messageOf } from '../../../base/message-of.ts';
import { counted } from '../../../base/text/counted.ts';
import { removeLeftoverCgroups } from '../../../node/namespaces/left-cgroups.ts';
import { type Work, finishWork } from '../../members/changes/unfinished-work.ts';
import { valuesOf } from '../../state/config/config-values.ts';
import { maybeRestoreContext } from '../../state/kubeconfig/kubeconfig-file.ts';
import { renewKubeconfigs } from '../../state/kubeconfig/merged-contexts.ts';
import { plainName } from '../../state/layout/component-names.ts';
import { replicaNamed } from '../../state/layout/layout.ts';
import { keepSchedulerFile } from '../../state/layout/scheduler-configuration.ts';
import { findState, isRestored, loadState, saveState } from '../../state/layout/state.ts';
import { everStarted, lossText } from '../../members/lost-replicas.ts';
import { storeWarnings } from '../start/store-warnings.ts';
import { removeFence } from '../../members/recovery-fence.ts';
import { drainNodes, nodesText } from '../objects/drain-nodes.ts';
import { ensureFirstObjects, unlessRefused } from '../objects/first-objects.ts';
import { checkRestoredRanges } from '../objects/restored-ranges.ts';
import { copyRestoredVolumes, noteVolumeFolders } from '../objects/restored-volumes.ts';
import { ensureWantedNodes } from '../objects/wanted-nodes.ts';
import { checkAuthorities } from '../../state/pki/authorities.ts';
import { ensurePki } from '../../state/pki/cluster-pki.ts';
import { endClients } from '../../processes/component-signals.ts';
import { haltsOf, isInFleet, maybeForgetHalts, setHalt } from '../../processes/fleet.ts';
import { type RunState, noteOldSettings } from '../../processes/processes.ts';
import { endUnusedNamespaces, stopComponents } from '../../processes/stop-components.ts';
import { type Origin, noteOrigin } from '../../state/project/origin.ts';
import { readinessChecks } from '../start/readiness.ts';
import { restartComponent } from '../start/restart-component.ts';
import { runningStart, startNow, untilReady } from '../start/start-one.ts';
import { foundersOfLeftData } from '../leftover-data.ts';
import { type StepKind, list } from './step-kind.ts';

/**
 * Finishes an interrupted restore or recovery. The other steps are planned only afterwards, because this one changes
 * the store's membership.
 */
export const finish: StepKind<{ work: Work['kind'] }> = {
  text: ({ work }) => `finish the interrupted \`kuorum ${work}\`, then plan the other steps`,
  perform: (_, { layout, say }) => finishWork(loadState(layout.dataDir), say),
};

export const drain: StepKind<{ nodes: readonly string[] }> = {
  text: (step) => `drain ${nodesText(step.nodes)}`,
  async perform(step, { layout, client, say, options }, report) {
    const halts = haltsOf(layout);
    const running = step.nodes.filter((name) => halts[name] === undefined);
    await drainNodes(client(), running, { say, timeoutMs: options.drainTimeoutMs, signal: options.signal });
    report(`${nodesText(step.nodes)} `, 'drained');
  },
};

export const stop: StepKind<{ components: readonly string[] }> = {
  text: ({ components }) => `stop ${list(components)}, because the size of the cluster changes`,
  async perform({ components }, { layout, say }) {
    await Promise.all(components.filter((name) => name.startsWith('replica-')).map((name) => endClients(layout, name)));
    await stopComponents(layout, components);
    say(`Stopped ${list(components)}, because the size of the cluster changes`);
  },
};

/** `changed` has the keys of cluster.yaml that differ from the stored ones; undefined for a new cluster. */
export const save: StepKind<{ changed: readonly string[] | undefined; origin: Origin | undefined }> = {
  text({ changed }) {
    if (changed === undefined) return 'save the settings of a new cluster';
    return changed.length === 0 ? 'keep the settings' : `save the changed settings: ${list(changed)}`;
  },
  async perform({ changed = [], origin }, { layout }) {
    const existing = findState(layout.dataDir);
    const before = existing ?? layout;
    if (changed.length > 0) noteOldSettings(before, valuesOf(before.config, changed));
    const founders = await foundersOfLeftData(layout.config);
    const started = founders === undefined ? everStarted(before) : layout.replicas.map(({ name }) => name);
    if (existing === undefined && started.length === 0) removeFence(layout);
    saveState(layout.config, started, founders);
    keepSchedulerFile(layout);
    if (origin !== undefined) noteOrigin(layout.dataDir, origin);
    removeLeftoverCgroups();
    maybeForgetHalts(layout);
    await endUnusedNamespaces(layout); // the next node to start recreates the namespaces with the new settings
  },
};

export const loadSnapshot: StepKind<{ file: string }> = {
  text: ({ file }) => `fill the store from ${file}`,
  perform: async ({ file }, { layout }) =>
    (await import('../snapshots/snapshot-file.ts')).beginWithSnapshotFile(layout.config, file),
};

export const certificates: StepKind<{ names: readonly string[] }> = {
  text: ({ names }) => `make ${counted(names.length, 'certificate')}${names.length > 4 ? '' : `: ${list(names)}`}`,
  async perform({ names }, { layout, say }, report) {
    const { state, text } = checkAuthorities(layout, false);
    if (state === 'warning') say(`Replacing files that are ${text}`);
    await ensurePki(layout, true, names);
    report('certificates', `made ${names.length}`);
  },
};

export const kubeconfig: StepKind = {
  text: () => 'keep the kubeconfig up to date',
  perform: (_, { layout }) => {
    renewKubeconfigs(layout);
    maybeRestoreContext(layout);
  },
};

/** Starts a component without waiting until it is ready, so that all components start at the same time. */
export const start: StepKind<{ component: string; mayStartRouter?: boolean }> = {
  text: ({ component, mayStartRouter }) =>
    `start ${plainName(component)}${mayStartRouter ? ', and the router if the node runs real containers' : ''}`,
  perform: ({ component }, { layout, starts }) =>
    isInFleet(layout, component)
      ? setHalt(layout, component, undefined)
      : starts.set(component, startNow(layout, component)),
};

export const restart: StepKind<{ component: string; leads: boolean; allowsOutage: boolean }> = {
  text({ component, leads }) {
    if (component.startsWith('node-')) return `restart the kubelet of ${component}`;
    return `restart ${plainName(component)}${leads ? ', the current leader' : ''}`;
  },
  async perform({ component, allowsOutage }, { layout, lease, options }, report) {
    await restartComponent(layout, component, allowsOutage ? undefined : lease, options.signal);
    report(component, 'restarted');
  },
};

/**
 * Skips a replica that has lost its data. It must not vote, because it no longer knows how it has voted or which writes
 * it has acknowledged.
 */
export const skipLost: StepKind<{ replica: string }> = {
  text: ({ replica }) => `do not start ${replica}, because it has lost its data`,
  perform: ({ replica }, { layout, outcome }) =>
    outcome.faults.set(replica, lossText(layout, replicaNamed(layout, replica))),
};

/** `was` is a component's state before the plan runs. */
export const wait: StepKind<{ components: readonly { component: string; was: RunState }[] }> = {
  text: ({ components }) =>
    `wait until these are ready: ${list(components.map(({ component, was }) => plainName(component) + (was === 'paused' ? ' (paused)' : '')))}`,
  perform({ components }, { layout, outcome, starts, client }) {
    const readiness = readinessChecks(layout, client());
    const waits = components.map(({ component, was }) => {
      if (was === 'paused') return outcome.addPaused(component);
      const begun = starts.get(component) ?? runningStart(layout, component);
      const ready = untilReady(layout, begun, () => readiness(component));
      return outcome.add(component, was === 'running' ? 'was running' : 'ready', ready);
    });
    return Promise.all(waits);
  },
};

export const objects: StepKind = {
  text: () => "create the cluster's own objects where they are missing",
  async perform(_, { layout, client, isNew, starts, say }) {
    const now = loadState(layout.dataDir);
    const warnings = isNew ? [] : storeWarnings(now, client(), [...starts.keys()]);
    await ensureFirstObjects(client(), now, isNew, say);
    for (const warning of await warnings) say(`Warning: ${warning}`);
  },
};

/** `countBefore` is the number of nodes before the plan. Nodes beyond it can only come from a restored backup. */
export const nodes: StepKind<{ countBefore: number }> = {
  text: () => 'make the Node objects match nodes.count and nodes.groups',
  perform({ countBefore }, { layout, client, say }) {
    const update = async (): Promise<void> => {
      const removed = await ensureWantedNodes(client(), layout.config);
      const highest = Math.max(0, ...removed.map((name) => Number(name.slice('node-'.length))));
      if (highest <= countBefore || !isRestored(layout.dataDir)) return;
      say(
        `Warning: deleted ${list(removed)} of the backup with all pods, because nodes.count is ${layout.config.nodes.count}. ` +
          `To keep them, restore the backup again and run \`kuorum up --nodes ${highest}\``,
      );
    };
    return unlessRefused('update the Node objects', update, say);
  },
};

/** `mayBeEmpty` is for a test's snapshot file, whose volumes were deleted with its temporary cluster. */
export const copyVolumes: StepKind<{ mayBeEmpty: boolean }> = {
  text: () => 'copy any volumes of the restored backup that are missing here',
  async perform({ mayBeEmpty }, { layout, client, progress, say }) {
    const copied = (from: string, ms: number): void => progress('volume', `copied from ${from} `, ms);
    const copy = (): Promise<void> => copyRestoredVolumes(client(), layout, say, copied, mayBeEmpty);
    await unlessRefused("copy the backup's volumes", copy, say);
    await unlessRefused("check the backup's address ranges", () => checkRestoredRanges(client(), layout, say), say);
  },
};

export const noteVolumes: StepKind = {
  text: () => 'record the new folder of any volumes that have moved',
  perform: (_, { layout, client, say }) =>
    noteVolumeFolders(client(), layout).catch((error: unknown) =>
      say(`Warning: cannot record where the volumes are: ${messageOf(error)}. Run \`kuorum up\` again before a backup`),
    ),
};
