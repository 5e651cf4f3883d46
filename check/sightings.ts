import { partitionPoint } from '../base/partition-point.ts';
import type { Operation, Time, Watch } from './history.ts';

/** A client learned at `time` that `revision` exists, from the answer of an operation or from a watch. */
export interface Sighting {
  readonly time: Time;
  readonly revision: number;
  readonly operation?: Operation;
  readonly watch?: Watch;
}

/** Tells which revisions the clients had seen by a given time. A later linearizable read must not be older. */
export class Sightings {
  /** the sightings that had a higher revision than all before them, in order of time */
  readonly #rising: Sighting[] = [];

  constructor(all: readonly Sighting[]) {
    for (const sighting of all.toSorted((a, b) => a.time - b.time)) {
      if (sighting.revision > (this.#rising.at(-1)?.revision ?? 0)) this.#rising.push(sighting);
    }
  }

  highestBefore(time: Time): Sighting | undefined {
    return this.#rising[partitionPoint(this.#rising, (sighting) => sighting.time < time) - 1];
  }

  /** Returns the time at which a client first saw this revision or a later one. */
  timeOf(revision: number): Time {
    return this.#rising[partitionPoint(this.#rising, (sighting) => sighting.revision < revision)]?.time ?? Infinity;
  }
}

export function sightingsIn(operations: readonly Operation[], watches: readonly Watch[] = []): Sightings {
  const answers = operations.flatMap((operation) => {
    const { request, outcome, return: time = Infinity } = operation;
    if (outcome.status !== 'ok' || request.kind === 'lease-keep-alive') return [];
    return [{ time, revision: outcome.response.revision, operation }];
  });
  const watched = watches.flatMap((watch) => watch.responses.map(({ time, revision }) => ({ time, revision, watch })));
  return new Sightings([...answers, ...watched]);
}
