/**
 * A machine counts as silent after this many ticks without a message. We count ticks instead of time, so that a stall
 * of this process does not make other machines look silent.
 */
export const silentTicks = 5;
/**
 * A machine that counts as silent is dialed again. The load of these TLS handshakes can make a busy machine miss
 * further messages. So `Presence.silentTicks` doubles after each short silence, up to this maximum.
 */
const silentTicksMax = 4 * silentTicks;
/** Returns the maximum of the silence timeout, given its normal value. */
export const silentMsMax = (silentMs: number): number => (silentMs * silentTicksMax) / silentTicks;
const pauseTicksMax = 10;

/** `silent` and `closed` say why a machine is not up: its messages stopped arriving, or its last channel closed. */
export type PresenceState = 'up' | 'silent' | 'closed';

/** Tracks whether another machine responds, since when, and when to dial it next. It does no I/O. */
export class Presence {
  state: PresenceState = 'closed';
  /** ticks since the machine started or stopped answering */
  ticks = 0;
  /** the ticks without a message after which a channel counts as silent */
  silentTicks = silentTicks;
  #dialAtTick = 0;

  get isDialDue(): boolean {
    return this.state !== 'up' && this.ticks >= this.#dialAtTick;
  }

  /** Counts a tick. Halves a raised `silentTicks` each time the machine has stayed up for another `calmTicks` ticks. */
  tick(calmTicks: number): void {
    this.ticks++;
    if (this.state === 'up' && this.ticks % calmTicks === 0) {
      this.silentTicks = Math.max(silentTicks, this.silentTicks / 2);
    }
  }

  /** Applies a state change to or from `up`, and returns true. Ignores any other change, and returns false. */
  enter(state: PresenceState): boolean {
    if ((state === 'up') === (this.state === 'up')) return false;
    const endsShortSilence = this.state === 'silent' && this.ticks < 2 * this.silentTicks;
    if (endsShortSilence) this.silentTicks = Math.min(silentTicksMax, 2 * this.silentTicks);
    this.state = state;
    this.ticks = 0;
    this.#dialAtTick = 0;
    return true;
  }

  /** Schedules the next dial. The longer the machine has not answered, the longer the pause. */
  noteDial(): void {
    this.#dialAtTick = this.ticks + Math.min(this.ticks, pauseTicksMax);
  }
}
