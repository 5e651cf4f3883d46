/**
 * The newcomer's side of a join. cluster.json is written last; before that, the same token and key continue the join, and after it `kuorum up`:
 *
 *     make a key ──▶ offer ──▶ check ──▶ admit ──▶ certificates ──▶ cluster.json
 */
import { existsSync, mkdtempSync, readFileSync, rmSync } from 'node:fs';
import { tmpdir } from 'node:os';
import { join } from 'node:path';
import { isDeepStrictEqual } from 'node:util';
import { rfc3339, systemClock } from '../../base/clock.ts';
import { IpBlock } from '../../base/net/ip-block.ts';
import { longWaits } from '../../base/time/long-wait.ts';
import { UserError, messageOf } from '../../base/user-error.ts';
import { version } from '../../base/version.ts';
import { writeWholeSync } from '../../base/files/write-whole.ts';
import { valueAt, valuesOf, withValues } from '../config/config-keys.ts';
import type { ClusterConfig } from '../config/config-schema.ts';
import { linkFileOf, linkName, saveTable } from '../config/machine-table.ts';
import { blocksOf } from '../config/network-ranges.ts';
import { layoutOf } from '../layout/layout.ts';
import type { Layout } from '../layout/layout.ts';
import { saveState } from '../layout/state.ts';
import { hostsOf, interfaceHosts, writeAddressFile } from '../link/addresses.ts';
import type { Listening } from '../link/addresses.ts';
import { ensureIdentity, hashOf } from '../link/identity.ts';
import type { Identity } from '../link/identity.ts';
import { addressFileOf } from '../link/link.ts';
import type { Request } from '../link/link.ts';
import { RefusalError, readAnswer, sendMessage } from '../link/messages.ts';
import { dialMachine, openPort } from '../link/port.ts';
import { checked, isTable } from '../link/shapes.ts';
import type { Token } from '../link/token.ts';
import { setReplicaRole } from '../membership/replica-roles.ts';
import type { Say } from '../membership/set-aside.ts';
import { checkCanLink, checkConfig } from '../plan/check-config.ts';
import { observe } from '../plan/observe.ts';
import { plan } from '../plan/plan.ts';
import { stepText } from '../plan/steps/steps.ts';
import type { Wanted } from '../plan/wanted.ts';
import { takenPorts } from '../processes/ports.ts';
import { noteOrigin } from '../project/origin.ts';
import { keyConflict } from '../status/disagreements.ts';
import { configuredKeys } from '../status/shared-settings.ts';
import { pkiFilesFor } from './admission.ts';
import type { Admission, Offer } from './admission.ts';
import { listeningOf, machineName } from './invite.ts';
import type { MachineChoices } from './invite.ts';
import { renewWorkerCertificates } from './worker-certificates.ts';

export interface JoinOptions extends MachineChoices {
  readonly token: Token;
  /** this machine's cluster.yaml and flags */
  readonly own: Wanted;
  /** refuses further settings that do not fit this machine */
  check(layout: Layout): Promise<void>;
}

const dialMs = 10_000;
/** Longer than the inviter tries to reach a majority. */
const answerMs = 90_000;
/** Certificates begin five minutes early, but tokens of service accounts and Leases allow less. */
const clockGapMsMax = 30_000;

/** The keys of cluster.yaml that each machine has for itself. The others come from the cluster. */
const isOwnKey = (key: string): boolean =>
  /^(nodes\.|otlp\.|flags\.kubelet$|network\.(sharedPorts|openOn|vxlan)$)/.test(key);

/** Returns the cluster's settings with this machine's own. A worker gets none of those that name files of replicas. */
export function joinedConfig(cluster: ClusterConfig, own: ClusterConfig, isReplica: boolean): ClusterConfig {
  const ownValues = Object.entries(valuesOf(own)).filter(([key]) => isOwnKey(key));
  const config = { ...withValues(cluster, Object.fromEntries(ownValues)), dataDir: own.dataDir };
  if (isReplica) return config;
  const flags = {
    'kube-apiserver': {},
    'kube-controller-manager': {},
    'kube-scheduler': {},
    kubelet: own.flags.kubelet,
  };
  return { ...config, flags, schedulerConfig: '', cloud: config.cloud === 'local' ? 'local' : 'external' };
}

/** `clusterMs` is the inviter's time at some moment between `fromMs` and `toMs` of this machine. */
export function checkClock(clusterMs: number, fromMs: number, toMs: number): void {
  const gapMs = Math.max(fromMs - clusterMs, clusterMs - toMs);
  if (gapMs <= clockGapMsMax) return;
  throw new UserError(
    `this machine's clock is ${Math.round(gapMs / 1000)} s ${fromMs > clusterMs ? 'ahead of' : 'behind'} the cluster's, so certificates and ` +
      'tokens would not be valid on both. Set the clocks, for example with `sudo timedatectl set-ntp true`',
  );
}

export function checkRanges(
  { podCidr, serviceCidr, nodeCidr }: ClusterConfig['network'],
  hosts: readonly string[],
): void {
  for (const [key, ranges] of Object.entries({ podCidr, serviceCidr, nodeCidr })) {
    const isInside = (host: string): boolean => {
      const single = IpBlock.parse(`${host}/${host.includes(':') ? 128 : 32}`);
      return single !== undefined && blocksOf(ranges).some((block) => block.overlaps(single));
    };
    const inside = hosts.find(isInside);
    if (inside === undefined) continue;
    throw new UserError(
      `this machine's address ${inside} is in the cluster's network.${key} (${ranges}), so pods could not reach its network. ` +
        'Give the machine another address, or create the cluster with other ranges',
    );
  }
}

async function checkPorts(layout: Layout): Promise<void> {
  const taken = await takenPorts(layout);
  if (taken.length === 0) return;
  const cluster = taken.find(({ owner }) => owner?.cluster !== undefined)?.owner?.cluster;
  throw new UserError(
    `each machine needs the cluster's ports on its loopback, and these are in use here: ${taken.map(({ port }) => port).join(', ')}. ` +
      (cluster === undefined
        ? 'Stop the program that uses them'
        : `Stop that cluster with \`kuorum down --data-dir ${cluster}\``),
  );
}

const askInviter = <T>(identity: Identity, token: Token, request: Request): Promise<T> =>
  longWaits.during('the machine that has invited this one', callInviter<T>(identity, token, request));

async function callInviter<T>(identity: Identity, token: Token, request: Request): Promise<T> {
  const socket = await dialMachine(identity, token.key, token, dialMs).catch((error: unknown) => {
    const cure =
      systemClock.nowMs() > token.untilMs
        ? `The token expired at ${rfc3339(token.untilMs)}. Get a new one with \`kuorum invite\``
        : `Check that its cluster runs, and that its firewall lets TCP port ${token.port} in`;
    throw new UserError(`cannot reach the machine that has invited this one (${messageOf(error)}). ${cure}`);
  });
  sendMessage(socket, request);
  return readAnswer<T>(socket, answerMs).catch((error: unknown) => {
    if (error instanceof RefusalError) throw error;
    throw new UserError(`the inviting machine did not answer (${messageOf(error)}). Run the same command again`);
  });
}

interface Checked {
  /** as it would be after the join */
  readonly layout: Layout;
  readonly config: ClusterConfig;
  readonly founders: number | undefined;
  readonly listening: Listening;
}

async function checkOffer(identity: Identity, wish: Request, options: JoinOptions, say: Say): Promise<Checked> {
  const { token, own } = options;
  const fromMs = systemClock.nowMs();
  const offer = await askInviter<Offer>(identity, token, wish);
  checkClock(offer.nowMs, fromMs, systemClock.nowMs());
  const table = checked(isTable, offer.table);
  const isReplica = table.machines.some(({ key, replicas }) => key === identity.key && replicas.length > 0);
  const config = joinedConfig(offer.config, own.config, isReplica);
  const overridden = Object.entries(own.origin?.given ?? {}).flatMap(([key, value]) =>
    isOwnKey(key) || isDeepStrictEqual(value, valueAt(config, key)) ? [] : key,
  );
  if (overridden.length > 0) say(`The cluster's settings override ${own.origin?.file}: ${overridden.join(', ')}`);
  const layout = layoutOf({ ...config, machines: { ...table, own: identity.key } });
  checkRanges(config.network, interfaceHosts());
  await checkPorts(layout);
  await checkConfig(layout, undefined, say);
  await options.check(layout);
  const keys = await configuredKeys(config);
  const conflict = keys && offer.keys && keyConflict(keys, 'the inviting machine', offer.keys);
  if (conflict) throw new UserError(`${conflict}. Copy its file of --encryption-provider-config to this machine`);
  return { layout, config, founders: offer.founders, listening: listeningOf(options, config.port) };
}

const wishOf = (options: JoinOptions): object => ({
  secret: options.token.secret,
  version,
  name: machineName(options),
  nodeCount: options.own.config.nodes.count,
});

/** Makes all checks of a join that change nothing, and returns the texts of its steps. */
export async function planJoin(options: JoinOptions, say: Say): Promise<string[]> {
  checkCanLink(layoutOf(options.own.config));
  const folder = mkdtempSync(join(tmpdir(), 'kuorum-join-'));
  try {
    const { layout } = await checkOffer(
      await ensureIdentity(folder),
      { service: 'offer', ...wishOf(options) },
      options,
      say,
    );
    const members = Object.fromEntries(layout.replicas.map(({ name }) => [name, 'joins'] as const));
    const { steps } = plan({ config: layout.config }, { ...observe(layout, undefined), members });
    const parts = [...layout.replicas, ...layout.nodes].map(({ name }) => name).join(', ') || 'no replica or node';
    return [`enter the table of machines as ${machineName(options)}, with ${parts}`, ...steps.map(stepText)];
  } finally {
    rmSync(folder, { recursive: true });
  }
}

async function enter(identity: Identity, options: JoinOptions, say: Say, admits: () => void): Promise<Layout> {
  const { token, own } = options;
  const wish = wishOf(options);
  const { config, founders, listening } = await checkOffer(identity, { service: 'offer', ...wish }, options, say);
  const { dataDir } = config;
  const { port } = listening;
  const probed = await openPort({ identity, port, isKnown: () => false, accept: (socket) => socket.destroy() });
  admits();
  const request = { service: 'admit', ...wish, hosts: hostsOf(listening), port };
  const { table, addresses, pki } = await askInviter<Admission>(identity, token, request).finally(() => probed.stop());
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

/** Makes this folder a machine of the token's cluster, and starts nothing. A refusal leaves no file. */
export async function joinCluster(options: JoinOptions, say: Say): Promise<Layout> {
  const layout = layoutOf(options.own.config);
  const { dataDir } = layout;
  checkCanLink(layout);
  listeningOf(options, layout.config.port);
  const folder = join(dataDir, linkName);
  /** shows that the cluster may know this key, by the token whose hash it has */
  const asked = linkFileOf(dataDir, 'asked');
  const tokenHash = hashOf(options.token.secret);
  const wasAsked = existsSync(asked) && readFileSync(asked, 'utf8') === tokenHash;
  // the cluster may have removed the key of a join that broke off
  if (existsSync(asked) && !wasAsked)
    for (const path of [layout.pkiDir, folder]) rmSync(path, { recursive: true, force: true });
  try {
    const identity = await ensureIdentity(folder);
    return await enter(identity, options, say, () => writeWholeSync(asked, tokenHash));
  } catch (error) {
    const isRefused = error instanceof RefusalError && !existsSync(layout.pkiDir);
    if (!wasAsked && (isRefused || !existsSync(asked))) rmSync(folder, { recursive: true, force: true });
    throw error;
  }
}
