import { alarmsIn, isAlarm } from '../../../client/store-alarms.ts';
import { checkDataVersion } from '../../../store/etcd/state-machine/data-version.ts';
import { messageOf } from '../../../base/user-error.ts';
import { clusterStatus, type ClusterStatus, type ReplicaStatus } from './cluster-status.ts';
import { isReplica, stalledLoops } from './stalled-loops.ts';
import { linkName } from '../../state/config/machine-table.ts';
import { plainName, resumeCommand } from '../../state/layout/component-names.ts';
import { type Layout, everyPlace } from '../../state/layout/layout.ts';
import { portAdvice, takenPorts, takenText } from '../../processes/ports.ts';
import { awaitedMachines } from '../../processes/other-machines.ts';
import { ownComponents } from '../../processes/own-components.ts';
import { ownBuild } from '../../../base/own-program.ts';
import { buildOf, everyComponent, runningComponents, stateOf, stopReasonOf } from '../../processes/processes.ts';
import { prefersOci } from '../../state/layout/node-network.ts';
import { checkIpv6 } from '../../state/config/check-kernel.ts';
import { checkNetworks, missingDnsService } from '../../state/config/check-networks.ts';
import { unfinishedText } from '../changes/unfinished-work.ts';
import { damageOf, lossText, lostReplicas, repairOf } from '../lost-replicas.ts';
import { missingMajority } from '../majority.ts';
import { removedReason, replicaRoles } from '../replica-roles.ts';
import { familiesOf } from '../../state/config/network-ranges.ts';
import { missingNetworkFeature } from '../../processes/runtime/network-note.ts';
import { probeOci } from '../../processes/runtime/probe-oci.ts';
import { runtimeProblem } from '../../processes/runtime/probe-runtime.ts';
import { nodeFolderFaults } from '../../processes/runtime/node-folders.ts';
import { containerdSocket, runtimeOf } from '../../processes/runtime/choose-runtime.ts';
import { fault, faultOf, ok, warning, type Finding } from '../../../base/system/finding.ts';
import { danglingLinkFault, refuse } from '../../state/folders/refuse-folder.ts';
import { hasOwnStore } from '../../state/config/external-store.ts';

export async function checkPorts(layout: Layout, hasData: boolean): Promise<Finding> {
  try {
    const taken = await takenPorts(layout);
    if (taken.length === 0)
      return ok('ports', `${layout.config.port} and the ports of the replicas are free or used by this cluster`);
    return fault('ports', takenText(taken), portAdvice(layout, taken, hasData));
  } catch (error) {
    return faultOf('ports', messageOf(error));
  }
}

export function checkRanges({ config }: Layout): Finding {
  try {
    checkNetworks(config);
    checkIpv6(config.network);
    const missing = missingDnsService(config);
    if (missing !== undefined) return warning('networks', missing.what, missing.next);
    return ok('networks', `Services ${config.network.serviceCidr}, pods ${config.network.podCidr}`);
  } catch (error) {
    return faultOf('networks', messageOf(error));
  }
}

export async function checkRuntime(layout: Layout): Promise<Finding[]> {
  const { count, runtime } = layout.config.nodes;
  if (count === 0 || runtime === 'embedded') return [ok('runtime', 'containers are simulated, as configured')];
  if (!prefersOci(layout)) return [await checkSocket(runtime)];
  const probed = await probeOci(familiesOf(layout.config.network.podCidr));
  if (probed.problem !== undefined) {
    const { what, next } = probed.problem;
    return [
      runtime === 'oci'
        ? fault('runtime', what, next)
        : warning('runtime', `containers are simulated, because ${what}`, next),
    ];
  }
  const lacks = [missingNetworkFeature(), ...probed.lacks].flatMap((lack) =>
    lack ? [warning('runtime', lack.what, lack.next)] : [],
  );
  const faults = nodeFolderFaults(layout.dataDir);
  return [...lacks, ...(faults.length > 0 ? faults : [checkRunningNodes(layout, probed.runtime)])];
}

/** A node keeps the runtime that it chose at its start, even if the machine can now run real containers. */
export function checkRunningNodes(layout: Layout, runtime: string): Finding {
  const names = layout.nodes
    .filter((node) => runtimeOf(node)?.endpoint === 'embedded' && stateOf(layout, node.name).pid !== undefined)
    .map(({ name }) => name);
  if (names.length === 0) return ok('runtime', `${runtime} runs the containers of all nodes`);
  const text = `${runtime} works now, but containers are still simulated on ${names.join(', ')}`;
  return warning('runtime', text, 'Run `kuorum down` and `kuorum up`');
}

async function checkSocket(runtime: string): Promise<Finding> {
  const endpoint = runtime === 'auto' ? `unix://${containerdSocket}` : runtime;
  const problem = await runtimeProblem(endpoint);
  if (problem === undefined) return ok('runtime', `${endpoint} runs the containers of node-1`);
  if (runtime !== 'auto') return fault('runtime', `${endpoint}: ${problem.what}`, problem.next);
  if (problem.isAbsent) return ok('runtime', 'containers are simulated: containerd is not installed or not running');
  return warning('runtime', `containers are simulated, because ${endpoint} is unusable: ${problem.what}`, problem.next);
}

/** Reports replicas whose data is lost, or is in a format that this version cannot read. */
export function checkData(layout: Layout): Finding[] {
  if (!hasOwnStore(layout.config)) return [ok('data', 'the data is in an external etcd (`store.endpoints`)')];
  const unfinished = unfinishedText(layout);
  if (unfinished !== undefined) return [faultOf('data', unfinished)]; // folders may be missing until it has finished
  const findings: Finding[] = [];
  for (const { name, dir } of layout.replicas) {
    try {
      refuse(danglingLinkFault(dir));
      checkDataVersion(dir);
    } catch (error) {
      findings.push(faultOf('data', `${name}: ${messageOf(error)}`));
    }
  }
  for (const replica of lostReplicas(layout)) {
    const heals = repairOf(layout, replica.name) === undefined;
    const loss = `${replica.name} has lost its data (expected in ${replica.dir})`;
    const healing = 'Bring the data back, or run `kuorum up`, which heals the replica';
    findings.push(heals ? fault('data', loss, healing) : faultOf('data', lossText(layout, replica)));
  }
  return findings.length > 0
    ? findings
    : [ok('data', 'every replica has its data, in a format that this version reads')];
}

/** Returns a fault if the replicas of a started cluster cannot serve the API. */
function outageOf(layout: Layout, replicas: readonly ReplicaStatus[]): Finding[] {
  const isAlone = layout.config.machines === undefined;
  // only the link process knows which machines answer
  if (!isAlone && stateOf(layout, linkName).state !== 'running') return [];
  const topic = awaitedMachines(layout).length > 0 ? 'machines' : 'processes';
  const [missing, ...advice] = missingMajority(layout)?.split('. ') ?? [];
  if (missing !== undefined) return [fault(topic, missing, advice.join('. '))];
  const running = replicas.find(({ state }) => state === 'running');
  if (!isAlone || running === undefined || replicas.some(({ apiReady }) => apiReady)) return [];
  return [fault('processes', 'no API server is ready', `kuorum logs ${running.name} --tail 50`)];
}

/** Warns if another program, such as the real kube-controller-manager, has won the controllers' Lease. */
function foreignControllers(layout: Layout, { leaders, stalled }: ClusterStatus): Finding[] {
  const holder = leaders?.['kube-controller-manager'];
  const replicas = everyPlace(layout).map(({ name }) => name);
  if (!holder || stalled !== undefined || isReplica(holder, replicas)) return [];
  const text = `"${holder}" holds the controllers' Lease, so Kuorum provisions no volumes and no load balancers`;
  return [warning('controllers', text, 'Stop that program, or see docs/guides/standard-parts.md')];
}

/** Warns if components run another build than this command, as after `git pull` or an interrupted upgrade. */
function otherBuilds(layout: Layout): Finding[] {
  const builds = new Set(runningComponents(layout).map((name) => buildOf(layout, name)));
  if (builds.size > 1) return [warning('processes', 'the components run different builds of Kuorum', 'kuorum upgrade')];
  if (builds.size === 0 || builds.has(ownBuild())) return [];
  return [warning('processes', 'the components run another build of Kuorum than this command', 'kuorum upgrade')];
}

function findingsOf({ name, state, problems, damage }: ReplicaStatus): Finding[] {
  if (state === 'running' && damage?.repair) return [fault('data', `${name}: ${damage.cause}`, damage.repair)];
  return problems
    .filter((problem) => !isAlarm(problem))
    .map((problem) => warning('processes', `${name}: ${problem}`, `kuorum logs ${name} --tail 50`));
}

/** Reports components that are crashed, stopped, paused or unhealthy, and unreachable machines that a quorum needs. */
export async function checkProcesses(layout: Layout): Promise<Finding[]> {
  const components = everyComponent(layout);
  const states = components.map((component) => stateOf(layout, component));
  const findings: Finding[] = [];
  const roles = replicaRoles(layout);
  const running = states.filter(({ state }) => state === 'running').length;
  const isStarted = states.some(({ state }) => state !== 'stopped');
  // advise `up` where `start` is not enough: if nothing runs, without a majority, or during a membership change
  const needsUp = !isStarted || (layout.replicas.length > 1 && missingMajority(layout) !== undefined);
  const startOf = (name: string): string => (needsUp || roles[name] ? 'kuorum up' : `kuorum start ${name}`);
  for (const { component, state } of states) {
    const name = plainName(component);
    // clients reach the API only through the balancer
    const halted = component === 'front' ? fault : warning;
    if (state === 'paused') findings.push(halted('processes', `${name} is paused`, resumeCommand(component)));
    const isRemoved = state === 'stopped' && roles[component] === 'removed';
    const reason = isRemoved ? removedReason : stopReasonOf(layout, component);
    // a replica or node that has left the cluster may still have a run file
    if (reason === undefined || !ownComponents(layout).includes(component)) continue;
    const start = damageOf(layout, component)?.repair ?? (isRemoved ? `kuorum member add ${name}` : startOf(name));
    if (reason.startsWith('ended by itself')) findings.push(fault('processes', `${name} ${reason}`, start));
    else if (isStarted) findings.push(halted('processes', `${name} is not running: ${reason}`, start));
  }
  if (isStarted) {
    const status = await clusterStatus(layout);
    const { replicas } = status;
    for (const { name, why, repair } of await stalledLoops(layout, status))
      findings.push(fault('controllers', `${name} is blocked: ${why}`, repair));
    findings.push(...otherBuilds(layout), ...foreignControllers(layout, status), ...outageOf(layout, replicas));
    for (const { name } of status.nodes.filter(({ state, ready }) => state === 'running' && ready === 'False'))
      findings.push(warning('processes', `${name} is not ready`, 'kuorum why'));
    for (const { text, advice } of alarmsIn(replicas.flatMap(({ problems }) => problems)))
      findings.push(fault('data', text, advice));
    findings.push(...replicas.flatMap(findingsOf));
  }
  return findings.length > 0
    ? findings
    : [ok('processes', `${running} of ${components.length} are running, none has crashed`)];
}
