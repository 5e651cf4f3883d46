/**
 * A duty is a background task of the link process, which connects this machine to the others. Each duty first checks
 * locally whether it has work, so it costs an idle cluster little. Each is safe to repeat.
 */
import { existsSync } from 'node:fs';
import { sleep, systemClock } from '../../base/clock.ts';
import type { Log } from '../../base/log.ts';
import { messageOf } from '../../base/user-error.ts';
import { changeCluster } from '../members/changes/cluster-lock.ts';
import {
  haltFileOf,
  removalReasonOf,
  isVoting,
  linkName,
  otherMachines,
  ownMachine,
} from '../state/config/machine-table.ts';
import type { Machine } from '../state/config/machine-table.ts';
import { certificateCheckMs } from '../state/pki/cluster-pki.ts';
import { renewKubeconfigs } from '../state/kubeconfig/merged-contexts.ts';
import type { Layout } from '../state/layout/layout.ts';
import type { Part } from '../processes/lifecycle/process-life.ts';
import type { MemberRequest } from '../plan/plan-members.ts';
import { performSteps, planMemberRequest, withRun } from '../plan/run.ts';
import { everyComponent, forgetRun } from '../processes/processes.ts';
import { stopComponents } from '../processes/stop-components.ts';
import { apiReadiness } from '../members/status/api-readiness.ts';
import type { Host } from './admission.ts';
import { deleteInvitation, invitationsIn, saveInvitation } from './invitations.ts';
import { revertToSingleMachine } from './invite.ts';
import { changeInLink, isLinkNeeded, optionsOfLink, removeMachine } from './remove-machine.ts';
import { changeTable } from './stored-table.ts';
import { mayChangeVoters } from '../members/table-changes.ts';
import { renewWorkerCertificates } from './worker-certificates.ts';

type Duty = (host: Host, own: Machine, log: Log) => Promise<void> | undefined;

const periodMs = 1000;
const retryMs = 3000;
const tableCheckMs = 60_000;
const signMs = 30_000;

const withLock = (layout: Layout, log: Log, work: (layout: Layout) => Promise<void>): Promise<void> =>
  changeCluster(layout.dataDir, work, (line) => log.info({}, line));

/** Ends this link process, and removes its run record first so that the exit is not reported as a crash. */
function endLink(layout: Layout): void {
  forgetRun(layout, linkName);
  process.kill(process.pid, 'SIGTERM');
}

/** Performs a membership change. Takes the cluster-wide change lease only if there is work to do, which is rare. */
async function performMemberRequest(host: Host, request: MemberRequest, what: string, log: Log): Promise<void> {
  const options = {
    ...optionsOfLink(host, what),
    turnTimeoutMs: retryMs,
    detail: (line: string) => log.info({}, line),
  };
  if ((await planMemberRequest(host.layout(), request, options)).length > 0) await changeInLink(host, request, options);
}

const chooseVoters: Duty = (host, own, log) => {
  if (!mayChangeVoters(host.link.table, (machine) => host.link.isUp(machine))) return undefined;
  const choose = (): Promise<void> => performMemberRequest(host, { do: 'choose-voters' }, 'the choice of voters', log);
  return own.isLearner ? choose() : withLock(host.layout(), log, choose);
};

const removeLeftovers: Duty = async (host, _, log) => {
  const what = 'the removal of former members';
  await performMemberRequest(host, { do: 'tidy' }, what, log);
  await withRun(host.layout(), optionsOfLink(host, what), (run) => performSteps([{ do: 'remove-nodes' }], run));
};

/** Deletes expired invitations (join tokens). Also removes any machine that used one but never finished joining. */
const tidyInvitations: Duty = async (host) => {
  const { dataDir } = host.layout();
  for (const invitation of invitationsIn(dataDir)) {
    const { usedBy: key, hasArrived = false, untilMs } = invitation;
    if (key !== undefined && !hasArrived && host.link.isUp({ key })) {
      saveInvitation(dataDir, { ...invitation, hasArrived: true });
    } else if (systemClock.nowMs() >= untilMs) {
      // a machine's address record has a `stamp` (version) above 0 once the machine's link process has run
      const hasRun = host.link.addresses.some((address) => address.key === key && address.stamp > 0);
      if (key !== undefined && !hasArrived && !hasRun) await removeMachine(host, key);
      deleteInvitation(dataDir, invitation);
    }
  }
};

/** Reverts to single-machine mode once this machine has all replicas, and no other machine is left or invited. */
const closeIfAlone: Duty = (host, own, log) => {
  const { layout, link } = host;
  if (!own.isFirst || own.replicas.length !== layout().config.replicas || isLinkNeeded(host)) return undefined;
  return withLock(layout(), log, (now) => {
    if (isLinkNeeded(host)) return Promise.resolve();
    log.info({}, 'no other machine is left or invited; closing the port');
    link.stop();
    revertToSingleMachine(now);
    return Promise.resolve(endLink(now));
  });
};

/** Runs a duty only on a machine with a voting member, and only once an API server is ready. */
const onVotersOnly =
  (duty: Duty): Duty =>
  async (host, own, log) => {
    if (!isVoting(own)) return;
    const problem = await apiReadiness(host.layout(), host.layout().config.port);
    if (problem !== undefined) throw new Error('no API server is ready');
    await duty(host, own, log);
  };

/** Skips a duty for `pauseMs` after each success, unless the machine table changes. */
function throttled(pauseMs: number, duty: Duty): Duty {
  let version = 0;
  let dueMs = 0;
  return async (host, own, log) => {
    const now = host.link.table.version;
    if (version === now && systemClock.monotonicMs() < dueMs) return;
    await duty(host, own, log);
    version = now;
    dueMs = systemClock.monotonicMs() + pauseMs;
  };
}

const renewCertificates: Duty = async ({ layout, link }, _, log) => {
  const renewed = await renewWorkerCertificates(layout(), (request) => {
    const signer = otherMachines(link.table).find((machine) => machine.replicas.length > 0 && link.isUp(machine));
    if (signer === undefined) throw new Error('no machine with a replica answers');
    return link.call(signer, request, signMs);
  });
  if (renewed.length === 0) return;
  renewKubeconfigs(layout());
  log.info({ renewed }, 'renewed certificates');
};

/** Stops all components after this machine was removed from the cluster, because its pods now run elsewhere. */
const stopRemoved = (layout: Layout, why: string, log: Log): Promise<void> =>
  withLock(layout, log, async (now) => {
    log.warn({}, why);
    await stopComponents(
      now,
      everyComponent(now).filter((name) => name !== linkName),
    );
    endLink(now);
  });

/** Starts each duty every second, unless its previous run is still in progress. */
export function startPeriodicTasks(host: Host, log: Log, more: Readonly<Record<string, Duty>>): Part {
  const duties: Record<string, Duty> = {
    'choose the voters': chooseVoters,
    'delete expired invitations': tidyInvitations,
    'close the port': closeIfAlone,
    'renew the certificates': throttled(certificateCheckMs, renewCertificates),
    // another link process may have died after changing the table in the store, but before announcing the change
    'read the machine table': throttled(
      tableCheckMs,
      onVotersOnly(async () => void (await changeTable(host.layout(), host.link))),
    ),
    'remove leftover members and nodes': throttled(Infinity, onVotersOnly(removeLeftovers)),
    ...more,
  };
  const running = new Set<string>();
  const lastErrors = new Map<string, string>();
  const run = async (name: string, work: () => Promise<void> | undefined): Promise<void> => {
    if (running.has(name)) return;
    running.add(name);
    try {
      await work();
      lastErrors.delete(name);
    } catch (error) {
      if (lastErrors.get(name) !== messageOf(error)) log.warn({}, `cannot ${name} yet: ${messageOf(error)}`);
      lastErrors.set(name, messageOf(error));
      await sleep(retryMs);
    }
    running.delete(name);
  };
  const cancel = systemClock.every(periodMs, () => {
    const own = ownMachine(host.link.table);
    const { dataDir } = host.layout();
    // an unreadable folder prevents a start, but does not stop a running machine
    const mustStop = own === undefined || existsSync(haltFileOf(dataDir));
    const why = mustStop ? removalReasonOf({ dataDir, machines: host.link.table }) : undefined;
    if (why !== undefined) void run('stop this machine', () => stopRemoved(host.layout(), why, log));
    else if (own !== undefined)
      for (const [name, duty] of Object.entries(duties)) void run(name, () => duty(host, own, log));
  });
  return { name: 'duties', stop: () => Promise.resolve(cancel()) };
}
