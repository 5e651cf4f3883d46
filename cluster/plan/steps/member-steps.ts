/**
 * The only steps that add and remove store members. membership.json records a replica's role (`joins` or `leaves`), so
 * that an interrupted change can resume. These are the stages of each role:
 *
 *     joins   ──▶  learner  ──▶  started  ──▶  all have caught up  ──▶  voter
 *     leaves  ──▶  its API server ends  ──▶  its member is removed  ──▶  stopped  ──▶  its data is deleted or set aside
 */
import { readdirSync, rmSync } from 'node:fs';
import { basename, join } from 'node:path';
import { deleteFolder } from '../../../base/files/data-folder.ts';
import type { Event } from '../../../api/types/core-v1.ts';
import { rfc3339, systemClock } from '../../../base/clock.ts';
import { UserError, messageOf } from '../../../base/user-error.ts';
import { events } from '../../../client/resources.ts';
import { doWork } from '../../members/changes/unfinished-work.ts';
import { type Layout, type ReplicaPlace, everyPlace, replicaNamed } from '../../state/layout/layout.ts';
import { loadState, updateState } from '../../state/layout/state.ts';
import { type Healing, healingText, healingsOf, isRejoining, noteHealing } from '../../members/damage.ts';
import { leadWithSoundData, refuseLosingSoundData } from '../../members/sound-data.ts';
import { damagesOf, everStarted, hasLog, hasNoLog, noteStarted, replicasToHeal } from '../../members/lost-replicas.ts';
import { replicaRoles, setReplicaRole, staysLearner } from '../../members/replica-roles.ts';
import { keepCopy, setAside } from '../../members/set-aside.ts';
import { StoreAdmin, hexId, memberOf } from '../../members/store-admin.ts';
import { endClients } from '../../processes/component-signals.ts';
import { stateOf } from '../../processes/processes.ts';
import { stopComponents } from '../../processes/stop-components.ts';
import { beginStart, endStart, runningStart } from '../start/start-one.ts';
import { type Run, type StepKind, list } from './step-kind.ts';

const now = (): string => rfc3339(systemClock.nowMs());
const placeOf = (layout: Layout, name: string): ReplicaPlace => everyPlace(layout).find((each) => each.name === name)!;
const peerUrlsOf = (layout: Layout, names: readonly string[]): string[] =>
  names.flatMap((name) => everyPlace(layout).find((place) => place.name === name)?.peerUrl ?? []);

/** Marks replicas as new. Runs before the step `save`, so that no later start treats them as having data. */
export const reserve: StepKind<{ replicas: readonly string[] }> = {
  text: ({ replicas }) => `record that these replicas are new: ${list(replicas)}`,
  perform: ({ replicas }, { layout }) => replicas.forEach((name) => setReplicaRole(layout, name, 'joins')),
};

/**
 * Heals replicas with damaged data by letting them rejoin as new members: those in `known`, and those that detected
 * damage when they started. If healing fails, adds the reason to their fault messages.
 */
export const heal: StepKind<{ known: readonly string[] }> = {
  text: ({ known }) => `heal ${known.length === 0 ? 'any replica that finds its data damaged' : list(known)}`,
  async perform(_, run, report) {
    const { faults } = run.outcome;
    const damaged = replicasToHeal(run.layout);
    const obstacle = await run.heal().catch(messageOf);
    for (const name of damaged) {
      if (replicasToHeal(run.layout).includes(name)) {
        faults.set(name, `${faults.get(name) ?? `${name} is damaged`}\n    it cannot heal yet: ${obstacle ?? ''}`);
      } else {
        faults.delete(name);
        report(name, 'healed');
      }
    }
  },
};

export const addLearner: StepKind<{ replica: string }> = {
  changesMembers: true,
  text: ({ replica }) => `add ${replica} as a learner, and start it`,
  async perform({ replica }, { layout, starts, options, say }, report) {
    const place = placeOf(layout, replica);
    const admin = new StoreAdmin(layout);
    const known = memberOf(await admin.list(), place);
    if (known !== undefined && known.name !== '' && hasNoLog(place)) {
      throw new UserError(
        `${replica} is a member, but its data is gone. Replace it with \`kuorum replace ${replica}\``,
      );
    }
    // this role makes the replica join the existing cluster when it starts, and lets a later `up` resume this step
    setReplicaRole(layout, replica, 'joins');
    if (known === undefined && hasLog(place)) {
      // the replica has a Raft log but is not a member, so an earlier join or a recovery removed it
      await stopComponents(layout, [replica]);
      say(`${replica} had the data of a removed member; moved it to ${setAside(place.dir, 'removed')}`);
    }
    if (known === undefined) await leadWithSoundData(layout);
    const { ID, isLearner } = known ?? (await admin.addLearner(place.peerUrl));
    options.detail?.(`${replica} is member ${hexId(ID)}${isLearner ? ', a learner' : ''}`);
    const runs = stateOf(layout, replica).pid !== undefined;
    starts.set(replica, runs ? runningStart(layout, replica) : await beginStart(layout, replica));
    report(replica, 'learner');
  },
};

async function recordHealing({ layout, client, options, say }: Run, name: string): Promise<void> {
  const healing: Healing = { ...healingsOf(layout)[name]!, state: 'healed', at: now() };
  noteHealing(layout, name, healing);
  options.detail?.(healingText(name, healing));
  const event: Event = {
    metadata: { generateName: `${name}.`, namespace: 'default' },
    involvedObject: { kind: 'Replica', name },
    type: 'Warning',
    reason: 'ReplicaHealed',
    message: healingText(name, healing),
    source: { component: 'kuorum' },
    firstTimestamp: healing.at,
    lastTimestamp: healing.at,
    count: 1,
  };
  const created = client().resource<Event>(events).create(event, 'default');
  await created.catch((error: unknown) => say(`cannot create the event: ${messageOf(error)}`));
}

/**
 * Promotes learners together once all have caught up, so that the number of voters is even only for a moment.
 * In a multi-machine cluster, a new replica stays a learner until a link process chooses it as a voter (`isChosen`).
 */
export const promote: StepKind<{ replicas: readonly string[]; isChosen?: true }> = {
  changesMembers: true,
  text: ({ replicas }) => `promote when they have caught up: ${list(replicas)}`,
  async perform({ replicas, isChosen }, run, report) {
    const { layout, starts, options, lease, withLock } = run;
    await Promise.all(replicas.flatMap((name) => starts.get(name) ?? []).map((start) => endStart(layout, start)));
    if (isChosen || !staysLearner(loadState(layout.dataDir))) {
      await lease.hold();
      await new StoreAdmin(layout).promoteTogether(peerUrlsOf(layout, replicas));
      for (const name of replicas) options.detail?.(`${name} caught up and was promoted`);
    }
    if (isChosen) return;
    await withLock(async () => {
      noteStarted(layout);
      for (const name of replicas.filter((each) => replicaRoles(layout)[each] === 'joins')) {
        const hasHealed = isRejoining(layout, name);
        setReplicaRole(layout, name, undefined);
        if (hasHealed) await recordHealing(run, name);
        report(name, 'joined');
      }
    });
  },
};

export const handOver: StepKind<{ from: readonly string[]; to: readonly string[] }> = {
  changesMembers: true,
  text: ({ from }) => `hand the leadership over if one of these is the leader: ${list(from)}`,
  async perform({ from, to }, { layout, outcome }, report) {
    const failed = to.filter((name) => outcome.faults.has(name));
    if (failed.length > 0) throw new UserError(`the remaining replicas must be healthy, but ${list(failed)} failed`);
    await refuseLosingSoundData(layout, from);
    if (await new StoreAdmin(layout).handOver(peerUrlsOf(layout, to))) report('leadership', 'handed over');
  },
};

interface Removal {
  replica: string;
  /** what happens to the data. `elsewhere`: the data is on another machine, so the step only removes the member */
  data: 'delete' | 'set-aside' | 'elsewhere';
  /** the replica's next role, or `gone` if it leaves for good. Its role then stays `leaves` until the step `forget` */
  next: 'gone' | 'removed' | 'joins';
  /** a description of the data damage, if the member is removed in order to heal the replica */
  damage?: string;
}

/** Moves damaged data aside, and deletes the data kept by earlier healings, so that a failing disk does not fill up. */
function keepDamagedData({ dataDir }: Layout, { name, dir }: ReplicaPlace): string | undefined {
  const aside = setAside(dir, 'damaged');
  if (aside === undefined) return undefined;
  const isOlder = (file: string): boolean =>
    new RegExp(`^${name}\\.damaged-\\d{8}T\\d{6}Z(-\\d+)?$`).test(file) && file !== basename(aside);
  for (const file of readdirSync(dataDir).filter(isOlder)) rmSync(join(dataDir, file), { recursive: true });
  return aside;
}

export const remove: StepKind<Removal> = {
  changesMembers: true,
  text({ replica, data, damage }) {
    if (data === 'elsewhere') return `remove the member of ${replica}`;
    if (damage !== undefined) return `remove the member of ${replica} and set its data aside, because ${damage}`;
    const end = data === 'delete' ? 'delete its data' : 'set its data aside';
    return `move the clients of ${replica} to the others, remove its member, stop it and ${end}`;
  },
  async perform({ replica, data, next, damage }, { layout, outcome, options, oldData }, report) {
    const place = placeOf(layout, replica);
    const admin = new StoreAdmin(layout);
    const member = memberOf(await admin.list(), place);
    // `kuorum up` also starts a replica whose role is `leaves`, in case its vote is needed. A replica with lost or
    // damaged data must never vote again, so it does not get that role here
    if (data !== 'elsewhere' && damage === undefined && !(replica in damagesOf(layout))) {
      if (member?.isLearner === false) await refuseLosingSoundData(layout, [replica]);
      setReplicaRole(layout, replica, 'leaves');
      await endClients(layout, replica);
    }
    if (member !== undefined) {
      await admin.remove(member.ID, place);
      options.detail?.(`member ${hexId(member.ID)} removed`);
    }
    await admin.disarmFormerMembers();
    if (data === 'elsewhere') return;
    // move the damaged data aside before stopping the replica, because stopping clears the record of the damage
    const kept = damage === undefined ? undefined : (keepDamagedData(layout, place) ?? null);
    noteHealing(
      layout,
      replica,
      damage === undefined ? undefined : { state: 'joining', at: now(), cause: damage, oldData: kept ?? null },
    );
    await stopComponents(layout, [replica]);
    if (data === 'delete') deleteFolder(place.dir);
    const aside = setAside(place.dir, 'removed');
    if (aside !== undefined) oldData.set(replica, aside);
    setReplicaRole(layout, replica, next === 'gone' ? 'leaves' : next);
    if (damage !== undefined) return options.detail?.(`${replica} joins as a new member, because ${damage}`);
    outcome.faults.delete(replica);
    report(replica, 'removed');
  },
};

export const deleteOldData: StepKind<{ replica: string }> = {
  text: ({ replica }) => `delete the former data of ${replica}`,
  perform({ replica }, { oldData }) {
    const aside = oldData.get(replica);
    if (aside !== undefined) rmSync(aside, { recursive: true, force: true });
  },
};

/** Deletes the certificates and records of replicas that have left. */
export function forgetReplicas(layout: Layout, gone: readonly string[]): void {
  for (const name of gone) {
    for (const ending of ['crt', 'key']) rmSync(join(layout.pkiDir, `${name}-etcd.${ending}`), { force: true });
  }
  const started = everStarted(layout).filter((name) => !gone.includes(name));
  updateState(layout.dataDir, { places: undefined, started });
  for (const name of gone) setReplicaRole(layout, name, undefined);
}

export const forget: StepKind<{ replicas: readonly string[] }> = {
  changesMembers: true,
  text: ({ replicas }) => `release the ports and certificates of ${list(replicas)}`,
  perform: ({ replicas }, { layout }) => forgetReplicas(layout, replicas),
};

/** Makes one replica the only member. It takes no lease for this change, because taking one needs a majority. */
export const continueAlone: StepKind<{ replica: string; highestTerm: number; lost: readonly string[] }> = {
  text: ({ replica, lost }) =>
    `copy the data of ${replica}, raise the store's revision, and make ${replica} the only member${lost.length > 0 ? `, without the machines ${list(lost)}` : ''}`,
  perform({ replica, highestTerm }, { layout, say }) {
    keepCopy(replicaNamed(layout, replica).dir, say);
    return doWork(layout, { kind: 'recover', replica, highestTerm }, say);
  },
};
