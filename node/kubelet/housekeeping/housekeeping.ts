import { isPodActive, isPodFinished } from '../../../api/pods/pod-phase.ts';
import type { Pod } from '../../../api/types/core-v1.ts';
import type { Clock } from '../../../base/clock.ts';
import type { Log } from '../../../base/log.ts';
import type { CriClient } from '../../cri/client.ts';
import { containerState } from '../../cri/types.ts';
import type { KubeletSettings } from '../configuration/fields.ts';
import { EvictionManager, type EvictionManagerOptions } from '../eviction/eviction-manager.ts';
import type { PressureType } from '../eviction/thresholds.ts';
import type { UsageHistory } from '../history/usage-history.ts';
import { podLabels } from '../plan/observed-pod.ts';
import type { Failure } from '../plan/pod-record.ts';
import { watchShutdown, type ShutdownWatch } from '../shutdown/logind.ts';
import { NodeShutdown, type NodeShutdownOptions } from '../shutdown/node-shutdown.ts';
import { ImageGarbage } from './image-garbage.ts';
import { LogRotation } from './log-rotation.ts';
import { PeriodicTask } from '../../../base/time/periodic-task.ts';

/** Removes the containers of ended pods. Their logs stay. */
async function removeEndedContainers(cri: Pick<CriClient, 'call'>, ended: readonly Pod[]): Promise<void> {
  const uids = new Set(ended.map(({ metadata }) => metadata?.uid));
  const filter = { state: { state: containerState.exited } };
  const { containers } = await cri.call('ListContainers', { filter });
  for (const { id, labels } of containers) {
    if (uids.has(labels[podLabels.uid])) await cri.call('RemoveContainer', { containerId: id });
  }
}

export interface HousekeepingOptions
  extends
    Pick<EvictionManagerOptions, 'usage' | 'evict' | 'changed' | 'hasEnded'>,
    Pick<NodeShutdownOptions, 'end' | 'isUnmounted'> {
  readonly cri: CriClient;
  readonly clock: Clock;
  readonly log: Log;
  readonly settings: KubeletSettings;
  readonly pods: () => readonly Pod[];
  readonly isSimulated: (containerId: string) => boolean;
  readonly history: UsageHistory;
  /** records a Warning event on the Node */
  readonly warn: (reason: string, message: string) => void;
}

const imagesPeriodMs = 5 * 60_000;
const evictionPeriodMs = 10_000;

/**
 * The periodic tasks of a node with real containers: rotating logs, removing unused images, evicting pods, and
 * recording the pods' resource usage.
 */
export class Housekeeping {
  readonly #options: HousekeepingOptions;
  readonly #eviction: EvictionManager;
  readonly #images: ImageGarbage;
  readonly #shutdown: NodeShutdown;
  #watch: ShutdownWatch | undefined;
  #rounds: readonly PeriodicTask[] = [];

  /** Throws a ConfigurationError for invalid settings. */
  constructor(options: HousekeepingOptions) {
    this.#options = options;
    this.#images = new ImageGarbage(options);
    // a terminating pod uses the node until its processes have exited, which may take a long grace period
    const isActive = (pod: Pod): boolean => isPodActive(pod) || (!isPodFinished(pod) && !options.hasEnded(pod));
    const active = (): Pod[] => options.pods().filter(isActive);
    this.#shutdown = new NodeShutdown({ ...options, pods: active });
    this.#eviction = new EvictionManager({
      ...options,
      pods: active,
      freeDisk: async () => {
        const ended = options.pods().filter((pod) => !isPodActive(pod) && options.hasEnded(pod));
        await removeEndedContainers(options.cri, ended);
        await this.#images.removeAllUnused();
      },
    });
  }

  /** The reason to refuse new pods while the node shuts down. Undefined at other times. */
  get refusal(): Failure | undefined {
    return this.#shutdown.refusal;
  }

  /** Terminates the pods before the machine shuts down, if graceful node shutdown is enabled. */
  async shutDown(): Promise<void> {
    if (this.#shutdown.isEnabled) await this.#shutdown.begin();
  }

  get pressures(): ReadonlySet<PressureType> {
    return this.#eviction.pressures;
  }

  start(): void {
    const { clock, log, settings } = this.#options;
    const logs = new LogRotation(this.#options);
    this.#options.history.start();
    if (this.#shutdown.isEnabled) this.#watch = watchShutdown(this.#shutdown, log);
    const every = (periodMs: number, what: string, action: () => Promise<void>): PeriodicTask =>
      new PeriodicTask({ clock, log, periodMs, what }, action).schedule();
    this.#rounds = [
      every(settings.containerLogMonitorInterval, 'rotate the logs of containers', () => logs.rotateAll()),
      every(imagesPeriodMs, 'remove unused images', () => this.#images.collect()),
      every(evictionPeriodMs, 'find out whether the node is under pressure', () => this.#eviction.look()),
    ];
  }

  async stop(): Promise<void> {
    this.#watch?.stop();
    await Promise.all([this.#options.history.stop(), ...this.#rounds.map((round) => round.stop())]);
  }
}
