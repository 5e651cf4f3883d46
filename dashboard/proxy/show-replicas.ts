import { sleep, systemClock } from '../../base/clock.ts';
import type { ReplicaAction, ReplicasView } from '../../diagnosis/model/replicas.ts';
import type { Handler } from './exchange.ts';

const periodMs = 1000;

/** Reads and controls replicas. Available only for Kuorum clusters that run on this machine. */
export interface ReplicaSource {
  read(): Promise<ReplicasView>;
  act(action: ReplicaAction, replica: string): Promise<void>;
}

export interface KnownReplicas extends ReplicaSource {
  /** returns the last result of `read`, so that the view can appear at once, even if a replica does not answer */
  readonly latest: () => ReplicasView | undefined;
}

export function rememberReplicas(source: ReplicaSource): KnownReplicas {
  let latest: ReplicasView | undefined;
  return {
    latest: () => latest,
    async read() {
      try {
        return (latest = await source.read());
      } catch (error) {
        latest = undefined;
        throw error;
      }
    },
    act: (action, replica) => source.act(action, replica),
  };
}

/** While the view is open, reads the state of the replicas each second, and sends it if it has changed. */
export const showReplicas =
  (source: KnownReplicas | undefined): Handler<'replicas'> =>
  async (_input, { signal, send }) => {
    if (source === undefined)
      throw new Error('replicas can be shown only for clusters that Kuorum runs on this machine');
    const known = source.latest();
    if (known !== undefined) await send(known);
    let sent = JSON.stringify(known);
    while (!signal.aborted) {
      const view = await source.read();
      const text = JSON.stringify(view);
      if (text !== sent) await send(view);
      sent = text;
      await sleep(periodMs, systemClock, signal).catch(() => {});
    }
  };
