import { resolve } from 'node:path';
import { makeFolder } from '../../base/files/make-folder.ts';
import { isOfSimulatedRuntime } from '../../api/extensions/simulated-runtime.ts';
import { systemClock, type Clock } from '../../base/clock.ts';
import { silentLog, type Log } from '../../base/log.ts';
import type { CriClient } from '../cri/client.ts';
import { cgroupRoots } from './cgroups/cgroup-roots.ts';
import type { CgroupRoots } from './cgroups/pod-cgroups.ts';
import { localSettings, type KubeletSettings } from './configuration/fields.ts';
import type { KubeletOptions } from './kubelet-options.ts';
import { LocalVolumes } from './volumes/local-volumes.ts';
import { readMachine, type Machine } from './node/machine.ts';
import { KubeletActivity } from './metrics/activity.ts';
import { nodeResources, type NodeResources } from './node/node-resources.ts';
import { connectRuntime, type RuntimeConnection } from './runtime/runtime-connection.ts';
import { runtimeHealth, type RuntimeHealth } from './runtime/runtime-health.ts';

/** The environment in which a kubelet starts. */
export interface KubeletEnvironment {
  readonly clock: Clock;
  readonly log: Log;
  readonly dataDir: string;
  readonly volumes: LocalVolumes;
  readonly machine: Machine;
  readonly runtime: RuntimeConnection;
  /** true if all pods of this node are simulated */
  readonly isSimulated: boolean;
  readonly health: RuntimeHealth;
  readonly activity: KubeletActivity;
  readonly settings: KubeletSettings;
  readonly resources: NodeResources;
  readonly cgroups: { readonly roots: CgroupRoots; readonly driver: 'cgroupfs' | 'systemd' };
}

/** Asks the runtime for its cgroup driver. Falls back to `configured`, because older runtimes do not report it. */
async function cgroupDriver(
  cri: CriClient,
  configured: KubeletSettings['cgroupDriver'],
): Promise<'cgroupfs' | 'systemd'> {
  const { linux } = await cri.call('RuntimeConfig', {}).catch(() => ({ linux: undefined }));
  return linux === undefined ? configured : linux.cgroupDriver === 0 ? 'systemd' : 'cgroupfs';
}

/** Rejects if the runtime is unreachable. */
export async function detectEnvironment(options: KubeletOptions): Promise<KubeletEnvironment> {
  const { settings = localSettings } = options;
  const clock = options.clock ?? systemClock;
  const log = (options.log ?? silentLog).child({ node: options.nodeName });
  const dataDir = resolve(options.dataDir);
  await makeFolder(dataDir, 0o755);
  const volumes = await LocalVolumes.open(dataDir, options.sharedVolumesFolder);
  const machine = await readMachine(dataDir);
  const resources = nodeResources(machine, settings, options.capacity);
  const connection = await connectRuntime({ ...options, clock, log });
  const activity = new KubeletActivity(clock);
  const runtime = { ...connection, cri: activity.watchRuntime(connection.cri) };
  const isSimulated = isOfSimulatedRuntime(runtime.version);
  const [health, roots, driver] = await Promise.all([
    runtimeHealth(runtime.cri),
    cgroupRoots(),
    cgroupDriver(runtime.cri, settings.cgroupDriver),
  ]);
  const cgroups = { roots, driver };
  return {
    clock,
    log,
    dataDir,
    volumes,
    machine,
    runtime,
    isSimulated,
    health,
    activity,
    settings,
    resources,
    cgroups,
  };
}
