import { deleteFolder } from '../../base/files/data-folder.ts';
import { sleep } from '../../base/clock.ts';
import { messageOf } from '../../base/message-of.ts';
import { NotNowError, victimOf, type Inject } from './injector.ts';

export const kill: Inject = async ({ cluster, victims }) => {
  await Promise.all(victims.map((name) => cluster.kill(name)));
  return { detail: 'SIGKILL', heal: () => cluster.restart(victims) };
};

export const stop: Inject = async (injection) => {
  const { cluster, victims } = injection;
  await cluster.stop(victimOf(injection));
  return { detail: 'SIGTERM', heal: () => cluster.restart(victims) };
};

export const pause: Inject = async (injection) => {
  const { cluster } = injection;
  const victim = victimOf(injection);
  if (!cluster.isRunning(victim)) throw new NotNowError(`${victim} is not running`);
  await cluster.pause(victim);
  return { detail: 'SIGSTOP', heal: () => cluster.resume(victim) };
};

export const changeVersion: Inject = async (injection) => {
  const { cluster, scheduled } = injection;
  const victim = victimOf(injection);
  const injected = await (scheduled.strength < 0.5 ? stop : kill)(injection);
  cluster.switchVersion(victim);
  return {
    ...injected,
    detail: `${injected.detail}, then ${cluster.runsOtherVersion(victim) ? 'the other' : 'this'} version`,
  };
};

const startMsMax = 3000;

/** Cuts the power of all victims at once. One time in three, cuts it again while they are restarting. */
export const cutReplicaPower: Inject = async ({ cluster, victims, scheduled }) => {
  const cut = (): Promise<unknown> => Promise.all(victims.map((name) => cluster.cutPower(name)));
  const start = (): void => victims.forEach((name) => cluster.start(name));
  const againMs = scheduled.strength < 1 / 3 ? Math.round(3 * scheduled.strength * startMsMax) : undefined;
  await cut();
  if (againMs !== undefined) {
    start();
    await sleep(againMs);
    await cut();
  }
  return {
    detail: `unsynced data lost${againMs === undefined ? '' : `; power cut again ${againMs} ms into the restart`}`,
    heal: start,
  };
};

/**
 * Replaces a member whose disk is lost.
 * The disk held acknowledged entries, so the replica must not rejoin as the same member.
 */
export const replace: Inject = async (injection) => {
  const { cluster } = injection;
  const victim = victimOf(injection);
  await cluster.kill(victim);
  deleteFolder(cluster.place(victim).dir);
  return {
    detail: 'SIGKILL, disk lost, a new member',
    heal: async () => {
      try {
        await cluster.replace(victim);
        return undefined;
      } catch (error) {
        return `${victim} could not be replaced: ${messageOf(error)}`;
      }
    },
  };
};

const clockShiftsMs = [-3_600_000, 3_600_000, -10_000, 10_000, -1500, 1500, -86_400_000, 86_400_000];

export const jumpClock: Inject = async (injection) => {
  const { cluster, scheduled } = injection;
  const victim = victimOf(injection);
  const shiftMs = clockShiftsMs[Math.floor(scheduled.strength * clockShiftsMs.length)]!;
  cluster.shiftClock(victim, shiftMs);
  return {
    detail: `clock ${shiftMs > 0 ? '+' : ''}${shiftMs / 1000} s`,
    heal: () => cluster.shiftClock(victim, 0),
  };
};
