/** Pure functions that plan how a machine joins a cluster, both on the inviting machine and on the newcomer. */
import { rfc3339 } from '../../base/clock.ts';
import { shellQuote } from '../../base/text/shell-quote.ts';
import { UserError } from '../../base/user-error.ts';
import { version } from '../../base/version.ts';
import { valuesOf, withValues } from '../state/config/config-values.ts';
import type { ClusterConfig } from '../state/config/config-schema.ts';
import { type MachineTable, ownMachine } from '../state/config/machine-table.ts';
import { blocksOf } from '../state/config/network-ranges.ts';
import { withChoices } from '../state/config/with-choices.ts';
import type { OpeningMessage } from '../link/link.ts';
import { checked, isCount, isMachineName, object } from '../link/shapes.ts';
import type { Invitation, Token } from '../link/token.ts';
import { withMachine } from '../members/table-changes.ts';
import { keyConflict } from '../members/status/disagreements.ts';
import type { KeyHashes } from '../members/status/shared-settings.ts';
import type { Observed } from './observe.ts';
import { plan } from './plan.ts';
import type { Step } from './steps/steps.ts';

export interface ObservedByInviter {
  /** the invitation that matches the newcomer's secret */
  readonly invitation: Invitation | undefined;
  readonly nowMs: number;
  readonly table: MachineTable;
  readonly network: ClusterConfig['network'];
  /** the name of a voting machine that does not answer */
  readonly downVoter?: string | undefined;
  /** the first machine that could not connect to the newcomer; only machines that run a replica try */
  readonly unreachedBy?: { readonly name: string; readonly why: string; readonly port: number } | undefined;
}

const isJoinRequest = object({ name: isMachineName, nodeCount: isCount });

/** Returns the machine table with the newcomer added, and the invitation marked as used. Throws to refuse the join. */
export function planAdmission(
  key: string,
  request: OpeningMessage,
  { invitation, nowMs, table, network, downVoter, unreachedBy }: ObservedByInviter,
): { readonly table: MachineTable; readonly used: Invitation } {
  const again = 'Get a new one with `kuorum invite`';
  if (invitation === undefined) throw new UserError(`the token is wrong, or has expired. ${again}`);
  const { usedBy = key, untilMs, isReplica } = invitation;
  if (usedBy !== key) throw new UserError(`the token was already used. ${again}`);
  if (nowMs >= untilMs) throw new UserError(`the token expired at ${rfc3339(untilMs)}. ${again}`);
  if (table.removed.includes(key)) throw new UserError(`this machine was removed from the cluster. ${again}`);
  if (request['version'] !== version) {
    const theirs = JSON.stringify(request['version'] ?? '').slice(0, 40);
    throw new UserError(
      `the cluster runs Kuorum ${version}, and this machine has ${theirs}. Install the same version on both`,
    );
  }
  const { name, nodeCount } = checked(isJoinRequest, request);
  const entered = withMachine(table, { name, nodeCount, key, isReplica }, network);
  if (isReplica && downVoter !== undefined && entered !== table) {
    throw new UserError(
      `the store accepts no new replica while the machine ${downVoter} is down. Run \`kuorum up\` there, or ` +
        `\`kuorum machine remove ${downVoter}\` on the inviting machine, and then repeat this command`,
    );
  }
  // a replica that only some machines reach would be cut off if those machines failed
  if (unreachedBy !== undefined) {
    throw new UserError(
      `${unreachedBy.name} cannot reach this machine (${unreachedBy.why}). Open TCP port ${unreachedBy.port} in this machine's firewall, ` +
        'pass a reachable address of this machine with --address, or use a token that was created without --replica',
    );
  }
  return { table: entered, used: { ...invitation, usedBy: key } };
}

/** Throws unless the data in `folder` is from an earlier attempt to join the same cluster with the same `flags`. */
export function checkResumesJoin(
  token: Pick<Token, 'key' | 'isReplica'>,
  existing: ClusterConfig,
  folder: string,
  flags: { readonly name?: string | undefined; readonly nodes?: number; readonly runtime?: string } = {},
): void {
  const table = existing.machines;
  const own = table && ownMachine(table);
  if (own && own.key !== token.key && table.machines.some(({ key }) => key === token.key)) {
    const { name = own.name, nodes = own.nodes.length, runtime } = flags;
    if (runtime && withChoices(existing, { runtime }, 'flags', false).nodes.runtime !== existing.nodes.runtime)
      throw new UserError(
        `this machine has already joined. Run \`kuorum down\` and \`kuorum up --runtime ${runtime}\``,
      );
    const how =
      (token.isReplica && own.replicas.length === 0 && 'without a replica') ||
      (name.toLowerCase() !== own.name && `as ${own.name}`) ||
      (nodes !== own.nodes.length && `with --nodes ${own.nodes.length}`);
    if (how === false) return;
    throw new UserError(`this machine is in the cluster ${how}. Run \`kuorum leave\`, and then join again`);
  }
  if (own?.key === token.key)
    throw new UserError('this machine created the invitation. Run the command on the other machine');
  const advice = 'Delete it with `kuorum reset`, or choose another folder with --data-dir';
  const what = table && !own ? 'the data of a removed machine' : `the cluster ${existing.name}`;
  throw new UserError(`${folder} already has ${what}. ${advice}`);
}

/** The largest clock skew for a join. Certificates would tolerate five minutes, but tokens and Leases would not. */
const clockGapMsMax = 30_000;

/** The keys of cluster.yaml that each machine sets for itself. The others come from the cluster. */
export const isOwnKey = (key: string): boolean =>
  /^(nodes\.|otlp\.|flags\.kubelet$|network\.(sharedPorts|openOn|vxlan)$)/.test(key);

/**
 * Merges the cluster's settings with this machine's. A machine without a replica omits the control plane settings,
 * because it lacks the files that they refer to.
 */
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

/** Throws if the clock skew is too large. The inviter's clock showed `clusterMs` between our `fromMs` and `toMs`. */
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
    const inside = hosts.find((host) => blocksOf(ranges).some((block) => block.offsetOf(host) !== undefined));
    if (inside === undefined) continue;
    throw new UserError(
      `this machine's address ${inside} is in the cluster's network.${key} (${ranges}), so pods could not reach this machine's network. ` +
        'Give the machine another address, or create the cluster with other ranges',
    );
  }
}

export interface ObservedByJoiner {
  /** the configuration as it would be after the join */
  readonly config: ClusterConfig;
  readonly machine: Observed;
  /** the arguments of `checkClock` */
  readonly times: Readonly<Parameters<typeof checkClock>>;
  /** the addresses of this machine's network interfaces */
  readonly hosts: readonly string[];
  /** the ports that the cluster needs but that are in use here. If another cluster uses one, `cluster` is its folder */
  readonly takenPorts: readonly { readonly port: number; readonly cluster: string | undefined }[];
  readonly ownKeys: KeyHashes | undefined;
  readonly invitersKeys: KeyHashes | undefined;
}

/** Returns the steps to run once this machine is admitted. Throws if its clock, addresses, ports or keys conflict. */
export function planJoin(observed: ObservedByJoiner): readonly Step[] {
  const { config, machine, takenPorts, ownKeys, invitersKeys } = observed;
  checkClock(...observed.times);
  checkRanges(config.network, observed.hosts);
  if (takenPorts.length > 0) {
    const cluster = takenPorts.find((each) => each.cluster !== undefined)?.cluster;
    throw new UserError(
      `each machine needs the cluster's ports on its loopback, and these are in use here: ${takenPorts.map(({ port }) => port).join(', ')}. ` +
        (cluster === undefined
          ? 'Stop the program that uses them'
          : `Another cluster on this machine uses them. Stop it with \`kuorum down --data-dir ${shellQuote(cluster)}\``),
    );
  }
  const conflict = ownKeys && invitersKeys && keyConflict(ownKeys, 'the inviting machine', invitersKeys);
  if (conflict)
    throw new UserError(`${conflict}. Copy the --encryption-provider-config file of the inviting machine to this one`);
  const replicas = ownMachine(config.machines!)?.replicas ?? [];
  const members = Object.fromEntries(replicas.map((number) => [`replica-${number}`, 'joins'] as const));
  return plan({ config }, { ...machine, members }).steps;
}
