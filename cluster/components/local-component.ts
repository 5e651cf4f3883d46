import { growHeapSlowly } from '../../base/system/heap-growth.ts';
import { releaseMemoryWhenIdle } from '../../base/system/release-memory.ts';
import { createLog, setStderrPath, type Log } from '../../base/log.ts';
import { socketIn } from '../../base/net/unix-socket.ts';
import { UserError, messageOf } from '../../base/user-error.ts';
import { onMachine } from '../../node/runtime/on-machine.ts';
import { linkName } from '../state/config/machine-table.ts';
import { allReplicas, fleetName, type Layout, type NodePlace } from '../state/layout/layout.ts';
import { hasNodeNetwork } from '../state/layout/node-network.ts';
import { damageIn } from '../members/damage.ts';
import { onEndClients } from '../processes/component-signals.ts';
import { restoreCaCerts } from '../processes/component-environment.ts';
import { machineWith, mayAnswer } from '../processes/other-machines.ts';
import { isKnownToBe, logFileOf, noteEnd } from '../processes/processes.ts';
import { hasProc } from '../../base/system/process-table.ts';
import { latestLayout, loadState } from '../state/layout/state.ts';
import { machineErrorText } from '../processes/lifecycle/machine-error.ts';
import { installClockFault } from '../processes/faults/clock-fault.ts';
import type { NamedServices } from '../balancer/names/serve-names.ts';
import { readPkiFile } from '../state/pki/pem-files.ts';
import { exportedKinds } from './log-export/export-settings.ts';
import { auditLogOf } from './log-export/log-names.ts';
import { componentRestarter } from '../plan/start/restart-crashed.ts';
import { certificateRenewal } from './certificate-renewal.ts';
import { componentOptionsOf, type FlagReader } from './component-options.ts';
import { folderGuard } from './folder-guard.ts';
import { replicaHealer } from './replica-healer.ts';
import { startLogRotation } from './log-rotation.ts';
import { projectGuard } from './project-guard.ts';
import { exitOnUncaughtError, runUntilSignal, type Part } from '../processes/lifecycle/process-life.ts';

/**
 * Restarts crashed components. The balancer (`front`) restarts all other components. The link process and the replicas
 * restart only the balancer.
 */
function restarter(layout: Layout, own: string, log: Log): Part[] {
  if (process.env['KUORUM_FRONT_HEALS'] === undefined) return [];
  const covers = (component: string): boolean => (own === 'front') !== (component === 'front');
  return [componentRestarter(layout, { covers, say: (line) => log.warn({}, line) })];
}

/** Opens the sockets for traffic between this machine and nodes that have their own network namespace (Linux only). */
async function routerSockets(layout: Layout, log: Log): Promise<Part[]> {
  if (!hasProc) return [];
  const { serveCluster } = await import('../balancer/sockets/cluster-socket.ts');
  const { serveOutward } = await import('../balancer/sockets/outward-socket.ts');
  const { serveResolver } = await import('../balancer/sockets/resolver-socket.ts');
  const { servePulls } = await import('../../node/images/pull-socket.ts');
  const { servePorts } = await import('../balancer/sockets/port-socket.ts');
  const { portReservation, serviceDialer } = await import('../balancer/sockets/dial-service.ts');
  const parts: Part[] = [];
  for (const [name, serve] of Object.entries({
    cluster: serveCluster,
    outward: serveOutward,
    resolver: serveResolver,
    images: servePulls,
    ports: () =>
      servePorts(layout, {
        dial: serviceDialer(layout),
        isReserved: portReservation(layout),
        openOn: layout.config.network.openOn,
      }),
  })) {
    try {
      const server = await serve(layout);
      parts.push({ name: `${name} socket`, stop: () => server.stop() });
    } catch (error) {
      log.warn({ error: messageOf(error) }, `cannot open the ${name} socket for nodes with their own network`);
    }
  }
  if (hasNodeNetwork(layout)) {
    const { Uplink } = await import('../balancer/sockets/uplink.ts');
    const uplink = new Uplink(layout, log);
    parts.push({ name: 'uplink', stop: () => uplink.stop() });
  }
  return parts;
}

/**
 * Serves Services and Ingresses by their names under .localhost. If the port cannot be opened, this only logs a
 * warning.
 */
async function namesPort(layout: Layout, log: Log): Promise<Part[]> {
  const { serveNamesPort } = await import('../balancer/names/names-port.ts');
  const load = async (port: number): Promise<NamedServices> => {
    const { startNames } = await import('../balancer/names/start-names.ts');
    return startNames(layout, port, log);
  };
  try {
    const server = await serveNamesPort(layout, log, load);
    return [{ name: 'names of Services', stop: () => server.stop() }];
  } catch (error) {
    log.warn({ error: messageOf(error) }, 'Services cannot be reached by their .localhost names');
    return [];
  }
}

/** Imports the modules that a node process needs. The build calls this once, to cache their compiled code. */
export const loadNode = (): Promise<unknown> =>
  Promise.all([import('./node.ts'), import('../../node/kubelet/kubelet.ts')]);

async function runNode(layout: Layout, node: NodePlace, inNode: boolean, log: Log): Promise<void> {
  restoreCaCerts();
  const { startNode } = await import('./node.ts');
  const { parts, podsEndMs } = await startNode(layout, node, inNode, log);
  const guard = folderGuard(layout, inNode ? node : undefined);
  await runUntilSignal([guard, startLogRotation(layout, node.name, log), ...parts], log, podsEndMs);
}

async function runBalancer(layout: Layout, log: Log): Promise<void> {
  const { startBalancer } = await import('../balancer/balancer.ts');
  const names = await namesPort(layout, log);
  const latest = latestLayout(layout);
  const balancer = await startBalancer({
    host: '127.0.0.1',
    ...(layout.config.apiServer.address !== '' && { outerHost: layout.config.apiServer.address }),
    port: layout.config.port,
    ...(hasProc && { socket: socketIn(layout.runDir, 'front') }), // only Linux has nodes with their own network
    backends: () =>
      allReplicas(latest()).map(({ name, apiPort }) => {
        const isRemote = machineWith(latest(), name) !== undefined;
        return {
          port: apiPort,
          isRemote,
          isPaused: () => (isRemote ? !mayAnswer(latest(), name) : isKnownToBe(layout, name, 'paused')),
          ...(hasProc && { runs: () => (isRemote ? mayAnswer(latest(), name) : isKnownToBe(layout, name, 'running')) }),
        };
      }),
    ca: readPkiFile(layout.pkiDir, 'ca.crt'),
    log,
  });
  const { startLogExport } = await import('./log-export/start-log-export.ts');
  const parts = [
    folderGuard(layout),
    projectGuard(layout),
    startLogRotation(layout, 'front', log),
    ...startLogExport(layout, log),
    certificateRenewal(layout, log),
    ...(process.env['KUORUM_FRONT_HEALS'] === undefined ? [] : [replicaHealer(layout, log)]),
    ...restarter(layout, 'front', log),
    { name: 'front', stop: () => balancer.stop() },
    ...names,
    ...(await routerSockets(layout, log)),
  ];
  await runUntilSignal(parts, log);
}

async function runLink(layout: Layout, log: Log): Promise<void> {
  const { startLink } = await import('../machines/start-link.ts');
  const guards = [folderGuard(layout), startLogRotation(layout, linkName, log), ...restarter(layout, linkName, log)];
  await runUntilSignal([...guards, ...(await startLink(layout, log))], log);
}

async function runManyNodes(layout: Layout, log: Log): Promise<void> {
  const { runFleet } = await import('./fleet.ts');
  await runUntilSignal(
    [folderGuard(layout), startLogRotation(layout, fleetName, log), ...(await runFleet(layout, log))],
    log,
  );
}

async function runReplica(layout: Layout, name: string, readFlags: FlagReader, log: Log): Promise<void> {
  const replica = layout.replicas.find((r) => r.name === name);
  if (replica === undefined) throw new UserError(`unknown component ${name}`);
  growHeapSlowly();
  releaseMemoryWhenIdle();
  const { startReplica } = await import('./replica.ts');
  const options = componentOptionsOf(layout.config, process.env);
  const admitKeys = async (text: string): Promise<void> =>
    (await import('../plan/check-keys.ts')).admitReloadedKeys(loadState(layout.dataDir), text);
  const settings = options.flags && (await readFlags(layout, options, log, admitKeys));
  if (layout.config.machines ?? options.flags) await (await import('../plan/check-keys.ts')).adoptKeys(layout, name);
  const exportsAudit = exportedKinds(layout.config.otlp, process.env).includes('audit');
  const audit = exportsAudit ? (await import('./log-export/audit-log.ts')).auditToFile(layout, name, log) : undefined;
  const noteDamage = (error: unknown): void => {
    const damage = damageIn(error, layout.config.machines !== undefined);
    if (damage !== undefined) noteEnd(layout, name, { damage });
  };
  const { parts, endClients } = await startReplica(layout, replica, log, {
    controllers: options.controllers,
    ...settings,
    apiServer: { ...(audit && { audit }), ...settings?.apiServer },
  }).catch((error: unknown) => {
    noteDamage(error);
    throw error;
  });
  for (const { failed } of parts) void failed?.then(noteDamage);
  onEndClients(layout, name, endClients);
  const bounds = [name, ...(audit ? [auditLogOf(name)] : [])].map((each) => startLogRotation(layout, each, log));
  await runUntilSignal([folderGuard(layout), ...bounds, ...restarter(layout, name, log), ...parts], log);
}

/** Runs one process of a cluster that `kuorum up` created. */
export async function runLocalComponent(
  dataDir: string,
  name: string,
  readFlags: FlagReader,
  inNode = false,
): Promise<void> {
  process.title = `kuorum ${name}`;
  installClockFault();
  const layout = loadState(dataDir);
  setStderrPath(logFileOf(layout, name));
  const log = createLog(name);
  exitOnUncaughtError(log);
  const node = layout.nodes.find((n) => n.name === name);
  try {
    if (name === 'front') await runBalancer(layout, log);
    else if (name === linkName) await runLink(layout, log);
    else if (name === fleetName) await runManyNodes(layout, log);
    else if (node !== undefined) await runNode(layout, node, inNode, log);
    else await runReplica(layout, name, readFlags, log);
  } catch (error) {
    if (error instanceof UserError) throw error;
    const why = onMachine(machineErrorText(error) ?? messageOf(error));
    throw new UserError(`${name} could not start: ${why}`, 1, { cause: error });
  }
}
