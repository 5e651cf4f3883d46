/**
 * Joins this machine to a cluster. If the join is interrupted before cluster.json is written, a retry with the same
 * token resumes it and reuses the machine's key. After that point, `kuorum up` resumes it. The steps:
 *
 *     make a key ──▶ offer ──▶ check ──▶ admit ──▶ certificates ──▶ cluster.json
 */
import { existsSync, readFileSync, rmSync } from 'node:fs';
import { tmpdir } from 'node:os';
import { basename, join } from 'node:path';
import { isDeepStrictEqual } from 'node:util';
import { rfc3339, systemClock } from '../../base/clock.ts';
import { longWaits } from '../../base/time/long-wait.ts';
import { UserError, messageOf } from '../../base/user-error.ts';
import { version } from '../../base/version.ts';
import { writeWholeSync } from '../../base/files/write-whole.ts';
import { withTemporaryFolder } from '../../base/files/with-temporary-folder.ts';
import { valueAt } from '../state/config/config-values.ts';
import type { ClusterConfig } from '../state/config/config-schema.ts';
import { linkName, saveTable } from '../state/config/machine-table.ts';
import { askedFileOf, hasUnfinishedJoin } from '../state/layout/unfinished-join.ts';
import { layoutOf, type Layout } from '../state/layout/layout.ts';
import { saveState } from '../state/layout/state.ts';
import { hostsOf, interfaceHosts, writeAddressFile, type Listening } from '../link/addresses.ts';
import { ensureIdentity, hashOf, type Identity } from '../link/identity.ts';
import { addressFileOf, type Request } from '../link/link.ts';
import { RefusalError, readAnswer, sendMessage } from '../link/messages.ts';
import { dialMachine, openPort, type Place } from '../link/port.ts';
import { checked, isTable } from '../link/shapes.ts';
import type { Token } from '../link/token.ts';
import { setReplicaRole } from '../members/replica-roles.ts';
import type { ReportProgress } from '../members/set-aside.ts';
import { checkCanLink, checkConfig } from '../plan/check-config.ts';
import { observe } from '../plan/observe.ts';
import { isOwnKey, joinedConfig, planJoin } from '../plan/plan-join.ts';
import { type Step, stepText } from '../plan/steps/steps.ts';
import type { Wanted } from '../plan/wanted.ts';
import { takenPorts } from '../processes/ports.ts';
import { noteOrigin } from '../state/project/origin.ts';
import { configuredKeys } from '../members/status/shared-settings.ts';
import { pkiFilesFor, type Admission, type Offer } from './admission.ts';
import { checkLinkPort, listeningOf, machineName, type MachineChoices } from './invite.ts';
import { renewWorkerCertificates } from './worker-certificates.ts';

export interface JoinOptions extends MachineChoices {
  readonly token: Token;
  /** this machine's cluster.yaml and flags */
  readonly own: Wanted;
  /** the caller's additional checks; throws if the cluster's settings cannot work on this machine */
  check(layout: Layout): Promise<unknown>;
}

const dialMs = 10_000;
/** The timeout for the inviting machine's answer. It exceeds that machine's own timeout for reaching a quorum. */
const answerMs = 90_000;

const askInviter = <T>(identity: Identity, token: Token, request: Request): Promise<T> =>
  longWaits.during('the inviting machine', callInviter<T>(identity, token, request));

async function callInviter<T>(identity: Identity, token: Token, request: Request): Promise<T> {
  const socket = await dialMachine(identity, token.key, token, dialMs).catch((error: unknown) => {
    const advice =
      systemClock.nowMs() > token.untilMs
        ? `The token expired at ${rfc3339(token.untilMs)}. Get a new one with \`kuorum invite\``
        : `Check that its cluster runs, and that its firewall allows incoming connections to TCP port ${token.port}`;
    throw new UserError(`cannot reach the inviting machine (${messageOf(error)}). ${advice}`);
  });
  sendMessage(socket, request);
  return readAnswer<T>(socket, answerMs).catch((error: unknown) => {
    if (error instanceof RefusalError) throw error;
    throw new UserError(`the inviting machine did not answer (${messageOf(error)}). Run the same command again`);
  });
}

interface Checked {
  /** the layout as it would be after the join */
  readonly layout: Layout;
  readonly config: ClusterConfig;
  readonly founders: number | undefined;
  readonly listening: Listening;
  readonly steps: readonly Step[];
}

async function checkOffer(
  identity: Identity,
  request: Request,
  options: JoinOptions,
  say: ReportProgress,
): Promise<Checked> {
  const { token, own } = options;
  const fromMs = systemClock.nowMs();
  const offer = await askInviter<Offer>(identity, token, request);
  const times = [offer.nowMs, fromMs, systemClock.nowMs()] as const;
  const table = checked(isTable, offer.table);
  const isReplica = table.machines.some(({ key, replicas }) => key === identity.key && replicas.length > 0);
  const config = joinedConfig(offer.config, own.config, isReplica);
  const overridden = Object.entries(own.origin?.given ?? {}).flatMap(([key, value]) =>
    isOwnKey(key) || isDeepStrictEqual(value, valueAt(config, key)) ? [] : key,
  );
  if (overridden.length > 0)
    say(
      `Ignoring these keys of ${basename(own.origin?.file ?? '')}, because the cluster sets them: ${overridden.join(', ')}`,
    );
  const layout = layoutOf({ ...config, machines: { ...table, own: identity.key } });
  const steps = planJoin({
    config: layout.config,
    machine: observe(layout, undefined),
    times,
    hosts: interfaceHosts(),
    takenPorts: (await takenPorts(layout)).map(({ port, owner }) => ({ port, cluster: owner?.cluster })),
    ownKeys: await configuredKeys(config),
    invitersKeys: offer.keys,
  });
  checkLinkPort(options, config);
  await checkConfig(layout, undefined, say);
  await options.check(layout);
  return { layout, config, founders: offer.founders, listening: listeningOf(options, config.port), steps };
}

/** Listens on this machine's port while `ask` runs, because the inviting machine checks that it can reach the port. */
async function withPort<T>(identity: Identity, listening: Listening, ask: (place: Place) => Promise<T>): Promise<T> {
  const { port } = listening;
  const probed = await openPort({ identity, port, isKnown: () => false, accept: (socket) => socket.destroy() });
  return ask({ hosts: hostsOf(listening), port }).finally(() => probed.stop());
}

const hasAsked = (dataDir: string, { secret }: Token): boolean =>
  existsSync(askedFileOf(dataDir)) && readFileSync(askedFileOf(dataDir), 'utf8') === hashOf(secret);

const joinRequestOf = (options: JoinOptions): object => ({
  secret: options.token.secret,
  version,
  name: machineName(options),
  nodeCount: options.own.config.nodes.count,
});

/** Runs all checks of a join, and returns the descriptions of its steps. Changes nothing. */
export async function describeJoin(options: JoinOptions, say: ReportProgress): Promise<string[]> {
  const { token, own } = options;
  const { dataDir } = own.config;
  checkCanLink(layoutOf(own.config));
  return withTemporaryFolder(join(tmpdir(), 'kuorum-join-'), async (folder) => {
    const identity = await ensureIdentity(hasAsked(dataDir, token) ? join(dataDir, linkName) : folder);
    const request = { service: 'offer', ...joinRequestOf(options) };
    const { layout, listening, steps } = await checkOffer(identity, request, options, say);
    await withPort(identity, listening, (place) => askInviter(identity, token, { ...request, ...place }));
    const parts = [...layout.replicas, ...layout.nodes].map(({ name }) => name).join(', ') || 'no replica or node';
    return [`join the cluster as the machine ${machineName(options)}, with ${parts}`, ...steps.map(stepText)];
  });
}

async function enter(identity: Identity, options: JoinOptions, say: ReportProgress): Promise<Layout> {
  const { token, own } = options;
  const request = joinRequestOf(options);
  const { config, founders, listening } = await checkOffer(identity, { service: 'offer', ...request }, options, say);
  const { dataDir } = config;
  const { table, addresses, pki } = await withPort(identity, listening, (place) => {
    writeWholeSync(askedFileOf(dataDir), hashOf(token.secret));
    return askInviter<Admission>(identity, token, { service: 'admit', ...request, ...place });
  });
  const machines = { ...checked(isTable, table), own: identity.key };
  const layout = layoutOf({ ...config, machines });
  for (const file of pkiFilesFor(layout.replicas.length > 0))
    writeWholeSync(join(layout.pkiDir, file), pki[file] ?? '');
  await renewWorkerCertificates(layout, (signing) => askInviter(identity, token, signing));
  writeAddressFile(addressFileOf(dataDir), { ...listening, addresses });
  saveTable(dataDir, machines);
  for (const { name } of layout.replicas) setReplicaRole(layout, name, 'joins');
  if (own.origin !== undefined) noteOrigin(dataDir, own.origin);
  return saveState(layout.config, [], founders);
}

/** Joins this data folder to the token's cluster, but starts nothing. A refused join leaves no files behind. */
export async function joinCluster(options: JoinOptions, say: ReportProgress): Promise<Layout> {
  const layout = layoutOf(options.own.config);
  const { dataDir } = layout;
  checkCanLink(layout);
  listeningOf(options, layout.config.port); // throws for an invalid --port or --address
  const folder = join(dataDir, linkName);
  const asked = askedFileOf(dataDir);
  const wasAsked = hasAsked(dataDir, options.token);
  // an interrupted join with another token has left a key. The cluster may have removed that key, so start afresh
  if (existsSync(asked) && !wasAsked)
    for (const path of [layout.pkiDir, folder]) rmSync(path, { recursive: true, force: true });
  // the keys may be incomplete, and the inviting machine sends them again
  if (hasUnfinishedJoin(dataDir)) rmSync(layout.pkiDir, { recursive: true });
  try {
    const identity = await ensureIdentity(folder);
    return await enter(identity, options, say);
  } catch (error) {
    const isRefused = error instanceof RefusalError && !existsSync(layout.pkiDir);
    if (!wasAsked && (isRefused || !existsSync(asked))) rmSync(folder, { recursive: true, force: true });
    throw error;
  }
}
