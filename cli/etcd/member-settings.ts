import { withErrorPrefix } from '../../base/with-error-prefix.ts';
import { addressOf } from '../../base/net/host-port.ts';
import type { GrpcServerName } from '../../store/etcd/options/grpc-server-choice.ts';
import { isIP } from 'node:net';
import type { EtcdMemberOptions } from '../../store/etcd/member/member.ts';
import { unixPathOf } from '../../wire/grpc/unix-path.ts';
import { readUrls } from '../../store/etcd/services/urls.ts';
import { UserError } from '../../base/user-error.ts';
import { readDuration, type FlagValues } from '../flags/flags.ts';
import { readFeatureGates } from './feature-gates.ts';
import type { Settings } from './read-settings.ts';

/** Returns the URLs of a flag in etcd's canonical form, without duplicates. */
export function urlsOf(flag: string, texts: readonly string[]): string[] {
  return withErrorPrefix(`--${flag}`, () => readUrls(texts));
}

/** `a=http://h:1,a=http://h:2,b=http://h:3` → a: two URLs, b: one */
export function parseInitialCluster(text: string): Record<string, string[]> {
  const members = Object.create(null) as Record<string, string[]>; // a member may be named `constructor`
  const seen = new Set<string>();
  for (const part of text.split(',').map((each) => each.trim())) {
    if (part === '') continue;
    const equals = part.indexOf('=');
    const name = part.slice(0, Math.max(equals, 0)).trim();
    if (name === '') throw new UserError(`--initial-cluster: "${part}" is not name=URL`);
    const [url = ''] = urlsOf('initial-cluster', [part.slice(equals + 1)]);
    if (seen.has(url)) throw new UserError(`--initial-cluster has duplicate url ${url}`);
    seen.add(url);
    (members[name] ??= []).push(url);
  }
  return members;
}

const electionMsMax = 50_000;
/** As in etcd, the election timeout must span this many heartbeats, so that losing a few triggers no election. */
const heartbeatsPerElectionMin = 5;

function checkTimes(values: FlagValues): void {
  const heartbeat = values.number('heartbeat-interval');
  const election = values.number('election-timeout');
  if (heartbeat <= 0) throw new UserError(`--heartbeat-interval must be >0 (set to ${heartbeat}ms)`);
  if (election <= 0) throw new UserError(`--election-timeout must be >0 (set to ${election}ms)`);
  if (heartbeatsPerElectionMin * heartbeat > election) {
    throw new UserError(
      `--election-timeout[${election}ms] should be at least as 5 times as --heartbeat-interval[${heartbeat}ms]`,
    );
  }
  if (election > electionMsMax) {
    throw new UserError(
      `--election-timeout[${election}ms] is too long, and should be set less than ${electionMsMax}ms`,
    );
  }
}

const hostOf = (url: string): string => addressOf(url).host;

/** Returns the URLs to listen on. They must use IP addresses, because a host name may resolve to several. */
function listenUrls(values: FlagValues, flag: string): string[] {
  const urls = urlsOf(flag, values.list(flag));
  for (const url of urls.filter((each) => unixPathOf(each) === undefined)) {
    const host = hostOf(url);
    if (host !== 'localhost' && isIP(host) === 0) {
      throw new UserError(`--${flag}: expected IP in URL for binding (${url})`);
    }
  }
  return urls;
}

function requiredListenUrls(values: FlagValues, flag: string): string[] {
  const urls = listenUrls(values, flag);
  if (urls.length === 0) throw new UserError(`--${flag} needs at least one URL`);
  return urls;
}

type Compaction = EtcdMemberOptions['autoCompaction'];

/**
 * Parses --auto-compaction-retention. As in etcd, a number without a unit means revisions in the mode `revision`, and
 * hours otherwise.
 */
export function autoCompactionOf(mode: string, retention: string): Compaction {
  if (retention === '') return undefined;
  const invalid = (problem: string): UserError =>
    new UserError(`--auto-compaction-retention: "${retention}" ${problem}`);
  if (mode === 'revision') {
    if (!/^\d+$/.test(retention)) throw invalid('is not a number, which the mode `revision` needs');
    const revisions = Number(retention);
    return revisions === 0 ? undefined : { mode, revisions };
  }
  const hours = /^\d+$/.test(retention);
  let periodMs;
  try {
    periodMs = hours ? Number(retention) * 3_600_000 : readDuration('auto-compaction-retention', retention);
  } catch {
    throw invalid('is neither a number nor a duration such as 30m');
  }
  return periodMs === 0 ? undefined : { mode: 'periodic', periodMs };
}

function clusterFrom({ values, given, file }: Settings) {
  const name = values.text('name');
  const peerUrls = urlsOf('initial-advertise-peer-urls', values.list('initial-advertise-peer-urls'));
  const initialCluster = values.optional('initial-cluster');
  const listenPeerUrls = requiredListenUrls(values, 'listen-peer-urls');
  const listenClientUrls = requiredListenUrls(values, 'listen-client-urls');
  const listenClientHttpUrls = listenUrls(values, 'listen-client-http-urls');
  const twice = listenClientHttpUrls.find((url) => listenClientUrls.includes(url));
  if (twice !== undefined) {
    throw new UserError(`cannot bind both --listen-client-urls and --listen-client-http-urls on the same url ${twice}`);
  }
  // etcd makes this check only for flags and environment variables
  if (file === undefined && given.has('listen-client-urls') && !given.has('advertise-client-urls')) {
    throw new UserError('--advertise-client-urls is required when --listen-client-urls is set explicitly');
  }
  return {
    name,
    dataDir: values.optional('data-dir') ?? `${name}.etcd`,
    listenClientUrls,
    listenClientHttpUrls,
    advertiseClientUrls: urlsOf('advertise-client-urls', values.list('advertise-client-urls')),
    listenPeerUrls,
    initialAdvertisePeerUrls: peerUrls,
    initialCluster: initialCluster === undefined ? { [name]: peerUrls } : parseInitialCluster(initialCluster),
    initialClusterState: values.text('initial-cluster-state') as 'new' | 'existing',
    initialClusterToken: values.text('initial-cluster-token'),
  };
}

/** Returns all options of a member except TLS and logging. Throws a UserError if flags contradict each other. */
export function memberSettings(settings: Settings): Omit<EtcdMemberOptions, 'log' | 'clientTls' | 'peerTls'> {
  const { values } = settings;
  checkTimes(values);
  const gates = readFeatureGates(values.text('feature-gates'));
  return {
    ...clusterFrom(settings),
    heartbeatMs: values.number('heartbeat-interval'),
    electionMs: values.number('election-timeout'),
    snapshotCount: values.number('snapshot-count'),
    catchUpEntries: values.number('snapshot-catchup-entries'),
    enableGrpcGateway: values.boolean('enable-grpc-gateway'),
    listenMetricsUrls: listenUrls(values, 'listen-metrics-urls'),
    grpcServer: values.text('grpc-server') as GrpcServerName,
    quotaBackendBytes: values.number('quota-backend-bytes'),
    maxRequestBytes: values.number('max-request-bytes'),
    maxTxnOps: values.number('max-txn-ops'),
    connections: {
      maxConcurrentCalls: values.number('max-concurrent-streams'),
      keepAliveMs: values.number('grpc-keepalive-timeout') === 0 ? 0 : values.number('grpc-keepalive-interval'),
      keepAliveAnswerMs: values.number('grpc-keepalive-timeout'),
    },
    watchProgressMs: values.number('watch-progress-notify-interval'),
    strictReconfigCheck: values.boolean('strict-reconfig-check'),
    maxLearners: values.number('max-learners'),
    forceNewCluster: values.boolean('force-new-cluster'),
    unsafeNoFsync: values.boolean('unsafe-no-fsync'),
    auth: {
      token: values.text('auth-token'),
      tokenTtlMs: values.number('auth-token-ttl') * 1000,
      bcryptCost: values.number('bcrypt-cost'),
      trustCommonName: values.boolean('client-cert-auth'),
    },
    autoCompaction: autoCompactionOf(values.text('auto-compaction-mode'), values.text('auto-compaction-retention')),
    corruptionCheck: {
      initial: gates.get('InitialCorruptCheck') ?? true,
      everyMs: values.number('corrupt-check-time'),
      afterCompactionEveryMs: (gates.get('CompactHashCheck') ?? true) ? values.number('compact-hash-check-time') : 0,
    },
    slowRequestMs: values.number('warning-unary-request-duration'),
    slowApplyMs: values.number('warning-apply-duration'),
    httpPolicy: { hosts: values.list('host-whitelist'), origins: values.list('cors') },
  };
}
