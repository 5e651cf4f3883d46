import type { CrashOptions, DiskOperation, Endpoint, SimDiskControl, SimMember } from '../simulator/types.ts';
import type { FaultEnv } from './fault-env.ts';
import { addMember, removeMember, replaceMember } from './member-changes.ts';
import type { FaultName, ScheduledFault } from './schedule.ts';

/** Begins a fault. Returns a function that ends it, or undefined if the fault has no target now. */
export type Fault = (env: FaultEnv, scheduled: ScheduledFault) => (() => void) | undefined;

const nothing = (): void => {};

const onMember =
  (
    which: (env: FaultEnv, pick: number) => SimMember | undefined,
    begin: (env: FaultEnv, member: SimMember, scheduled: ScheduledFault) => (() => void) | undefined,
  ): Fault =>
  (env, scheduled) => {
    const member = which(env, scheduled.pick);
    return member && begin(env, member, scheduled);
  };

const anyOf = (env: FaultEnv, pick: number): SimMember | undefined => env.any(pick);
const leaderOf = (env: FaultEnv, pick: number): SimMember | undefined => env.leader(pick);

const onDisk = (
  which: typeof anyOf,
  set: (disk: SimDiskControl, scheduled: ScheduledFault) => void,
  heal: (disk: SimDiskControl) => void,
): Fault =>
  onMember(which, (_env, { disk }, scheduled) => {
    set(disk, scheduled);
    return () => heal(disk);
  });

/** Slows the syncs of each disk by a different amount. On the slowest disk, a sync can take seconds. */
const slowDisks: Fault = (env, { pick, strength, atMs, untilMs }) => {
  for (const [i, { disk }] of env.shuffled(pick).entries()) disk.slowSyncs((3000 * strength) / 3 ** i, untilMs - atMs);
  return nothing;
};

const crashing = (which: typeof anyOf, options: CrashOptions): Fault =>
  onMember(which, (env, member) => env.crash(member, options));
const powerLoss = (unsynced: CrashOptions['unsynced']): CrashOptions => ({ kind: 'power', unsynced });

const all = (ends: readonly (() => void)[]): (() => void) => {
  return () => {
    for (const end of ends) end();
  };
};

/** The disk operations at which power can fail. `sync` is picked most often, because acknowledgements wait for it. */
const trapped: readonly DiskOperation[] = ['sync', 'sync', 'sync', 'sync', 'name', 'write'];

/** How long a member stays down if its power fails after the scheduled end of the fault. */
const lateRestartMs = 500;

/**
 * Sets a trap that cuts the power during or right after a later disk operation, chosen by `strength`. The returned
 * function restarts the member: at once, or after the crash if the trap has not fired yet.
 */
function crashAtTrap(env: FaultEnv, member: SimMember, strength: number, countMax: number): () => void {
  const operation = trapped[Math.floor(strength * trapped.length)]!;
  const count = 1 + Math.floor(((strength * 1000) % 1) * countMax);
  let up: (() => void) | undefined;
  let isOver = false;
  member.disk.trap(operation, count, () => {
    if (!env.alive.includes(member)) return;
    env.stats.add('crashes in a disk operation');
    up = env.crash(member, { kind: 'power' });
    if (isOver) env.sim.after(lateRestartMs, up);
  });
  return () => {
    isOver = true;
    up?.();
  };
}

const crashInDiskOperation: Fault = onMember(
  (env, pick) => (pick < 0.3 ? env.leader(pick) : env.any((pick - 0.3) / 0.7)),
  (env, member, { strength }) => crashAtTrap(env, member, strength, 8),
);

/**
 * Partitions a member so that it falls behind and needs a snapshot. The next member to receive a snapshot loses power
 * while storing or restoring the snapshot. In half of the cases, that member's disk is also slowed down.
 */
const crashAmidSnapshot: Fault = (env, scheduled) => {
  const { pick, strength } = scheduled;
  const heal = oneAlone(env, scheduled);
  let isOver = false;
  let end = (): void => {};
  env.onSnapshotOffered((member) => {
    env.stats.add('crashes scheduled during a snapshot');
    if (pick < 0.5) member.disk.setSlowness(1 + 600 * pick);
    end = all([crashAtTrap(env, member, strength, 6), () => member.disk.setSlowness(1)]);
    if (isOver) env.sim.after(4 * lateRestartMs, end);
  });
  return () => {
    isOver = true;
    heal?.();
    end();
  };
};

function partition(groups: (members: SimMember[], env: FaultEnv, scheduled: ScheduledFault) => SimMember[][]): Fault {
  return (env, scheduled) => env.separate(groups(env.shuffled(scheduled.pick), env, scheduled));
}

const oneAlone = partition(([one, ...others]) => [[one!], others]);

function oneWay(pairs: (env: FaultEnv, fault: ScheduledFault) => readonly (readonly [Endpoint, Endpoint])[]): Fault {
  return (env, scheduled) => {
    const found = pairs(env, scheduled);
    return found.length === 0 ? undefined : env.block(found);
  };
}

/**
 * Breaks all connections of the leader at once. The others elect a new leader while the old one still believes that it
 * leads. The checkers verify the old leader's responses during this time.
 */
const leaderReset: Fault = (env, { pick }) => {
  const leader = env.leader(pick);
  if (leader === undefined) return undefined;
  const others = env.members.filter((member) => member !== leader);
  const end = env.separate([[leader], others]);
  for (const other of others) env.sim.network.reset(leader.place, other.place);
  return end;
};

/** Returns the links to cut so that each member reaches only its neighbours in a ring. */
function ring(env: FaultEnv, { pick }: ScheduledFault): [Endpoint, Endpoint][] {
  const members = env.shuffled(pick);
  const reach = Math.max(1, Math.floor((members.length - 1) / 4));
  const pairs: [Endpoint, Endpoint][] = [];
  for (const [i, from] of members.entries()) {
    for (const [j, to] of members.entries()) {
      const apart = Math.min((i - j + members.length) % members.length, (j - i + members.length) % members.length);
      // in a ring of three, all members are neighbours, so cut the link between the first two instead
      const cut = members.length < 4 ? i + j === 1 : apart > reach;
      if (i !== j && cut) pairs.push([from.place, to.place]);
    }
  }
  return pairs;
}

/** Returns two halves to separate. The first member is in neither half, so it still reaches both. */
function bridge(members: SimMember[]): SimMember[][] {
  const [, ...others] = members;
  const half = Math.ceil(others.length / 2);
  return [others.slice(0, half), others.slice(half)];
}

const oneLink: Fault = oneWay((env, { pick }) => {
  const [a, b] = env.shuffled(pick);
  return a && b ? [[a.place, b.place]] : [];
});

const clientsCutOff: Fault = (env, { pick, strength }) => {
  const member = env.any(pick, env.members);
  if (member === undefined) return undefined;
  const count = 1 + Math.floor(strength * env.clientNames.length);
  const pairs = env.clientNames.slice(0, count).flatMap((name): [Endpoint, Endpoint][] => [
    [name, member.place],
    [member.place, name],
  ]);
  return env.block(pairs);
};

const restartInARow: Fault = (env, { pick, atMs, untilMs }) => {
  const members = env.shuffled(pick);
  const shareMs = (untilMs - atMs) / members.length;
  for (const [i, member] of members.entries()) {
    env.sim.after(i * shareMs, () => {
      if (env.over || !env.alive.includes(member)) return;
      const up = env.stop(member);
      env.sim.after(shareMs * 0.7, up);
    });
  }
  return nothing;
};

/** Crashes a member and flips a bit in one of its files. At most a minority of the members is ever damaged. */
function bitFlip(match: RegExp): Fault {
  return (env, { pick }) => {
    const minority = Math.floor((env.voters.length - 1) / 2);
    if (env.membershipBusy) return undefined;
    const hasFile = ({ disk }: SimMember): boolean => disk.files().some(({ path }) => match.test(path));
    const healthy = env.alive.filter((member) => !env.rotten.has(member.place) && hasFile(member));
    const member = env.any(pick, healthy);
    if (member === undefined || env.rotten.size >= minority) return undefined;
    const up = env.crash(member, { kind: 'power' });
    const path = member.disk.flipBit(match);
    if (path === undefined) {
      up();
      return undefined;
    }
    env.rotten.add(member.place);
    env.sim.trace('nemesis', () => `a bit of ${path} on ${member.name} flips`);
    return up;
  };
}

/** Flips a bit in a received snapshot when the member starts to read it. Later is too late: the file is deleted. */
const flipInSnapshot: Fault = (env, scheduled) => {
  env.onSnapshotOffered(({ disk }) =>
    disk.trap('read', 1, () => env.sim.after(lateRestartMs, bitFlip(/\.snap$/)(env, scheduled) ?? nothing)),
  );
  return oneAlone(env, scheduled);
};

const transfer: Fault = (env, { pick }) => {
  const leader = env.sim.cluster.leader();
  const target = env.any(pick);
  if (leader === undefined || target === undefined || target === leader) return undefined;
  const targetID = BigInt(`0x${target.id}`);
  env.admin.call(leader.place, 'Maintenance/MoveLeader', { targetID }).then(
    () => env.stats.add('leadership handed over'),
    () => env.stats.add('leadership not handed over'),
  );
  return nothing;
};

const clock = (begin: (member: SimMember, scheduled: ScheduledFault) => () => void): Fault =>
  onMember(anyOf, (_env, member, scheduled) => begin(member, scheduled));

const jumpMsMax = 3_600_000;
const driftPpmMax = 200_000;
const almostStoppedPpm = -900_000;

/** Crashes members together. The returned function starts them again. */
const downTogether = (env: FaultEnv, members: readonly SimMember[], strength: number): (() => void) =>
  all(
    members.map((member, i) => {
      const fates = ['lost', 'torn', 'scattered', 'kept'] as const;
      return env.crash(member, powerLoss(fates[Math.floor(strength * 40 + i) % fates.length]));
    }),
  );

/** The action of each fault in the schedule. */
export const faults: Readonly<Record<FaultName, Fault>> = {
  loss: (env, { strength }) => env.peerFaults({ loss: 0.005 + 0.1 * strength ** 2 }),
  drop: (env, { strength }) => env.peerFaults({ drop: 0.01 + 0.3 * strength ** 2 }),
  duplicate: (env, { strength }) => env.peerFaults({ duplicate: 0.02 + 0.3 * strength }),
  reorder: (env, { strength }) => env.peerFaults({ reorder: 0.02 + 0.3 * strength }),
  delay: (env, { pick, strength }) => {
    const [member] = env.shuffled(pick);
    const delay = { latencyMinMs: 1 + 50 * strength, latencyMeanMs: 2 + 150 * strength ** 2 };
    return member && env.outboundFaults(member, delay);
  },
  clog: (env, { pick, atMs, untilMs }) => {
    const [a, b] = env.shuffled(pick);
    if (a === undefined || b === undefined) return undefined;
    env.sim.network.clog(a.place, b.place, untilMs - atMs);
    return nothing;
  },
  'connection breaks': (env, { strength }) => env.peerFaults({ breaks: 0.001 + 0.03 * strength ** 2 }),
  'connection reset': (env, { pick }) => {
    const [a, b] = env.shuffled(pick);
    if (a === undefined || b === undefined) return undefined;
    env.sim.network.reset(a.place, b.place);
    return nothing;
  },
  'snapshot breaks': (env, { strength }) => {
    env.sim.network.setSnapshotBreaks(0.05 + 0.4 * strength);
    return () => env.sim.network.setSnapshotBreaks(0);
  },

  'partition: leader alone': partition((members, env, { pick }) => {
    const leader = env.leader(pick) ?? members[0]!;
    return [[leader], members.filter((member) => member !== leader)];
  }),
  'partition: leader alone, reset': leaderReset,
  'partition: one alone': oneAlone,
  'partition: minority': partition((members) => {
    const count = Math.floor((members.length - 1) / 2);
    return [members.slice(0, count), members.slice(count)];
  }),
  'partition: all alone': partition((members) => members.map((member) => [member])),
  'partition: bridge': partition((members) => bridge(members)),
  'partition: ring': oneWay(ring),
  'partition: one link': partition((members) => members.slice(0, 2).map((member) => [member])),
  'one way: leader sends to nobody': oneWay((env, { pick }) => {
    const leader = env.leader(pick);
    return env.members.filter((m) => leader && m !== leader).map(({ place }) => [leader!.place, place] as const);
  }),
  'one way: leader hears nobody': oneWay((env, { pick }) => {
    const leader = env.leader(pick);
    return env.members.filter((m) => leader && m !== leader).map(({ place }) => [place, leader!.place] as const);
  }),
  'one way: one link': oneLink,
  'one way: leader loses large messages': onMember(leaderOf, (env, member, { strength }) =>
    env.outboundFaults(member, { messageBytesMax: 160 + 400 * strength }),
  ),
  'one way: slow': onMember(anyOf, (env, member, { strength }) =>
    env.outboundFaults(member, { latencyMinMs: 50 + 3000 * strength ** 2 }),
  ),

  'clients lose messages': (env, { strength }) => {
    env.sim.network.setClientFaults({ loss: 0.01 + 0.1 * strength, breaks: 0.02 * strength });
    return () => env.sim.network.setClientFaults({ loss: 0, breaks: 0 });
  },
  'clients cut off': clientsCutOff,

  'crash: unsynced lost': crashing(anyOf, powerLoss('lost')),
  'crash: unsynced kept': crashing(anyOf, powerLoss('kept')),
  'crash: unsynced torn': crashing(anyOf, powerLoss('torn')),
  'crash: unsynced scattered': crashing(anyOf, powerLoss('scattered')),
  'crash: process': crashing(anyOf, { kind: 'process' }),
  'crash: in a disk operation': crashInDiskOperation,
  'crash: amid a snapshot': crashAmidSnapshot,
  'crash: leader': crashing(leaderOf, { kind: 'power' }),
  'crash: leader, process': crashing(leaderOf, { kind: 'process' }),
  'crash: all': (env, { strength }) => downTogether(env, env.alive, strength),
  'crash: all but one': (env, { pick, strength }) => {
    const spared = env.any(pick);
    return downTogether(
      env,
      env.alive.filter((member) => member !== spared),
      strength,
    );
  },
  'stop and start': onMember(anyOf, (env, member) => env.stop(member)),
  'restart in a row': restartInARow,

  'cut off for long': oneAlone,
  'down for long': crashing(anyOf, { kind: 'power' }),

  'pause: leader': onMember(leaderOf, (env, member) => env.pause(member)),
  'pause: any': onMember(anyOf, (env, member) => env.pause(member)),
  'pause: all': (env) => all(env.alive.map((member) => env.pause(member))),

  'slow disk': onDisk(
    anyOf,
    (disk, { strength }) => disk.setSlowness(2 + 200 * strength ** 2),
    (disk) => disk.setSlowness(1),
  ),
  'slow fsync': onDisk(
    anyOf,
    (disk, { strength, atMs, untilMs }) => disk.slowSyncs(5 + 1000 * strength ** 2, untilMs - atMs),
    (disk) => disk.slowSyncs(0, 0),
  ),
  'slow fsync: leader': onDisk(
    leaderOf,
    (disk, { strength, atMs, untilMs }) => disk.slowSyncs(20 + 1500 * strength ** 2, untilMs - atMs),
    (disk) => disk.slowSyncs(0, 0),
  ),
  'slow fsync: all': slowDisks,
  'stuck disk': onDisk(
    anyOf,
    (disk) => disk.setStuck(true),
    (disk) => disk.setStuck(false),
  ),
  'full disk': onDisk(
    anyOf,
    (disk) => disk.setFull(true),
    (disk) => disk.setFull(false),
  ),
  'fsync error': onDisk(
    anyOf,
    (disk, { strength }) => disk.setErrors({ sync: 0.02 + 0.3 * strength }),
    (disk) => disk.setErrors({}),
  ),
  'write error': onDisk(
    anyOf,
    (disk, { strength }) => disk.setErrors({ write: 0.02 + 0.3 * strength }),
    (disk) => disk.setErrors({}),
  ),
  'read error': onDisk(
    anyOf,
    (disk, { strength }) => disk.setErrors({ read: 0.2 + 0.5 * strength }),
    (disk) => disk.setErrors({}),
  ),
  'short writes': onDisk(
    anyOf,
    (disk, { strength }) => disk.setShortWrites(0.1 + 0.5 * strength),
    (disk) => disk.setShortWrites(0),
  ),

  'bit flip: log': bitFlip(/\/wal\//),
  'bit flip: snapshot': flipInSnapshot,

  'clock drift': clock((member, { strength }) => {
    member.clock.setDrift(Math.round((2 * strength - 1) * driftPpmMax));
    return () => member.clock.setDrift(0);
  }),
  'clock jump': clock((member, { strength }) => {
    member.clock.jump(Math.round((2 * strength - 1) * jumpMsMax));
    return nothing;
  }),
  'clock almost stops': clock((member) => {
    member.clock.setDrift(almostStoppedPpm);
    return () => member.clock.setDrift(0);
  }),

  'leadership transfer': transfer,
  'member added': (env) => addMember(env),
  'member removed': (env, { pick }) => removeMember(env, pick),
  'member replaced': (env, { pick }) => replaceMember(env, pick),
};
