import { isPodFinished } from '../../../api/pods/pod-phase.ts';
import type { Pod, PodStatus } from '../../../api/types/core-v1.ts';
import { elapsedMs, type Clock } from '../../../base/clock.ts';
import type { Log } from '../../../base/log.ts';
import type { CorrectTime } from '../../../base/time/stored-times.ts';
import type { CriClient } from '../../cri/client.ts';
import { atMost } from '../at-most.ts';
import { isExited, observePod, withEndTimes, type ObservedContainer, type ObservedPod } from '../plan/observed-pod.ts';
import type { PodRecord } from '../plan/pod-record.ts';
import type { PodFiles } from '../pod-files.ts';
import type { ProbeManager } from '../probes/probe-manager.ts';
import { watchProbes } from '../probes/watch-probes.ts';
import { podStatus } from '../status/pod-status.ts';
import type { StatusReporter } from './status-reporter.ts';

export interface PodObserverOptions {
  readonly cri: CriClient;
  readonly probes: ProbeManager;
  readonly files: PodFiles;
  readonly hostIps: readonly string[];
  /** returns the name of the runtime that runs a sandbox or container; the status shows ids as `<name>://<id>` */
  readonly runtimeNameFor: (id: string) => string;
  readonly clock: Clock;
  readonly log: Log;
}

/** A pod as one sync saw it. */
export interface SeenPod {
  readonly record: PodRecord;
  readonly pod: Pod;
  readonly observed: ObservedPod;
}

const slowStartReportMs = 2000;

/** Reads the state of pods from the runtime, and computes their status. */
export class PodObserver {
  readonly #options: PodObserverOptions;
  readonly #reporter: StatusReporter;

  constructor(options: PodObserverOptions, reporter: StatusReporter) {
    this.#options = options;
    this.#reporter = reporter;
  }

  async observe(uid: string, correct: CorrectTime): Promise<ObservedPod> {
    const { cri, clock } = this.#options;
    return withEndTimes(await observePod(cri, uid), correct, clock);
  }

  async status(seen: SeenPod, ending: boolean): Promise<PodStatus> {
    const { probes, files, hostIps, runtimeNameFor, clock } = this.#options;
    const messages = await files.terminationMessages(seen.pod, seen.observed.containers.filter(isExited));
    return podStatus({
      ...seen,
      probes: (id) => probes.results(id),
      terminationMessage: (id) => messages.get(id) ?? '',
      runtimeName: runtimeNameFor(seen.observed.sandboxes[0]?.id ?? ''),
      hostIps,
      nowMs: clock.nowMs(),
      elapsedMs: elapsedMs(clock),
      ending,
    });
  }

  /**
   * Waits for a container's start, and keeps the status of the others current, because a pull can take minutes. That
   * container and the pod's spec stay as the plan saw them: its hook is not recorded yet, and a resize not checked.
   */
  async reportDuring(start: Promise<void>, name: string, planned: SeenPod, correct: CorrectTime): Promise<void> {
    const { clock, log } = this.#options;
    const { record } = planned;
    const isStarting = ({ metadata }: ObservedContainer): boolean => metadata.name === name;
    const report = async (latest: Pod): Promise<void> => {
      const now = await this.observe(record.uid, correct);
      const others = now.containers.filter((each) => !isStarting(each));
      const observed = { ...now, containers: [...planned.observed.containers.filter(isStarting), ...others] };
      watchProbes(this.#options, record, observed);
      const status = await this.status({ record, pod: { ...planned.pod, status: latest.status }, observed }, false);
      if (isPodFinished({ status })) record.termination.abort(); // the next sync ends the pod
      if (record.termination.signal.aborted) return;
      record.status = status;
      await this.#reporter.report(record, latest, status);
    };
    while (!(await atMost(slowStartReportMs, start, clock)) && record.pod) {
      await report(record.pod).catch((err: unknown) => log.debug({ uid: record.uid, err }, 'could not read a pod'));
    }
    await start;
  }
}
