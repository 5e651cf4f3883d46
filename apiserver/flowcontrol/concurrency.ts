/** Computes the seats (units of request concurrency) of each priority level, including borrowed ones. */
import type { PriorityLevelConfiguration } from '../../api/types/flowcontrol-v1.ts';

export interface SeatLimits {
  /** the level's share of the server's seats */
  readonly nominal: number;
  /** the seats that it never lends */
  readonly min: number;
  /** its nominal seats plus the seats that it may borrow */
  readonly max: number;
}

const sharesDefault = 30;

function sharesOf({ spec }: PriorityLevelConfiguration): number {
  if (spec?.type === 'Exempt') return spec.exempt?.nominalConcurrencyShares ?? 0;
  return spec?.limited?.nominalConcurrencyShares ?? sharesDefault;
}

/** Returns the limits of each level. `total` is the number of the server's seats. */
export function seatLimits(levels: readonly PriorityLevelConfiguration[], total: number): SeatLimits[] {
  const sum = levels.reduce((all, level) => all + sharesOf(level), 0);
  return levels.map((level) => {
    const { spec } = level;
    const nominal = sum === 0 ? 0 : Math.ceil((total * sharesOf(level)) / sum);
    const { lendablePercent = 0 } = (spec?.type === 'Exempt' ? spec.exempt : spec?.limited) ?? {};
    const borrowing = spec?.limited?.borrowingLimitPercent;
    return {
      nominal,
      min: nominal - Math.round((nominal * lendablePercent) / 100),
      max: borrowing === undefined || borrowing === null ? total : nominal + Math.round((nominal * borrowing) / 100),
    };
  });
}

export interface SeatDemand extends SeatLimits {
  /** the number of seats that the level's current requests need */
  readonly demand: number;
}

const bisectionSteps = 40;

/**
 * Distributes the seats by demand: each level gets the same fraction of its demand, within its limits.
 * A level lends only the nominal seats that it does not need.
 *
 *     nominal 10, wants 2, min 5, max 20  →  5
 *     nominal 10, wants 30, min 5, max 20 →  15
 */
export function allocateSeats(levels: readonly SeatDemand[]): number[] {
  const total = levels.reduce((sum, { nominal }) => sum + nominal, 0);
  const at = (fraction: number): number[] =>
    levels.map(({ demand, min, max, nominal }) =>
      Math.min(max, Math.max(min, Math.min(demand, nominal), fraction * Math.max(demand, min, nominal / 100))),
    );
  const sumAt = (fraction: number): number => at(fraction).reduce((sum, seats) => sum + seats, 0);
  let low = 0;
  let high = 1;
  while (sumAt(high) < total && high < 1e6) high *= 2;
  for (let step = 0; step < bisectionSteps; step++) {
    const middle = (low + high) / 2;
    if (sumAt(middle) < total) low = middle;
    else high = middle;
  }
  return at(high).map((seats) => Math.round(seats));
}
