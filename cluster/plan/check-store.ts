import { isKine, kineRefusal } from '../../apiserver/storage/kine.ts';
import { UserError, messageOf } from '../../base/user-error.ts';
import type { RangeResponse } from '../../wire/proto/etcd-types.ts';
import { parseClusterConfig } from '../state/config/cluster-config.ts';
import { changedKeys, valuesOf } from '../state/config/config-values.ts';
import type { ClusterConfig } from '../state/config/config-schema.ts';
import { hasOwnStore } from '../state/config/external-store.ts';
import { clusterUidIn, firstKey } from '../state/layout/cluster-uid.ts';
import type { Layout } from '../state/layout/layout.ts';
import { isRestored, restoredRevisionOf } from '../state/layout/state.ts';
import { everStarted } from '../members/lost-replicas.ts';
import type { ReportProgress } from '../members/set-aside.ts';
import { askEtcd, authRefusal, readFirstKey } from '../members/status/ask-etcd.ts';
import { runningComponents } from '../processes/processes.ts';
import { foundersOfLeftData } from './leftover-data.ts';

const askTimeoutMs = 10_000;
const guide = 'docs/guides/standard-parts.md';
const authAdvice =
  'This etcd has authentication enabled, and Kuorum logs in only with a client certificate. Start etcd with --client-cert-auth, ' +
  `and set store.certFile and store.keyFile to a certificate whose common name is an etcd user who may read and write below /registry/. See ${guide}`;
const keysOfOwnStore = [
  'healReplicas',
  'timeouts.heartbeat',
  'timeouts.election',
  'store.snapshotCount',
  'store.catchUpEntries',
];

function checkKeys({ store: { endpoints, caFile, certFile, keyFile } }: ClusterConfig): void {
  const secure = endpoints.filter((url) => /^https:/i.test(url));
  if (secure.length > 0 && secure.length < endpoints.length)
    throw new UserError('store.endpoints mixes http:// and https://');
  if (secure.length === 0 && caFile + certFile + keyFile !== '') {
    throw new UserError('store.caFile, store.certFile and store.keyFile need https:// URLs in store.endpoints');
  }
  if ((certFile === '') !== (keyFile === ''))
    throw new UserError('store.certFile and store.keyFile must be used together');
}

/** Reads the key that every cluster has. Rejects if no endpoint allows a read, or if the store is kine. */
async function firstKeyIn(config: ClusterConfig): Promise<RangeResponse> {
  try {
    const answer = await askEtcd(config, async (client) =>
      (await isKine(client, askTimeoutMs / 2)) ? 'kine' : readFirstKey(client, askTimeoutMs),
    );
    if (answer === 'kine') throw new UserError(`store.endpoints: ${kineRefusal}`);
    return answer;
  } catch (error) {
    if (error instanceof UserError) throw error;
    const reasons = (error as AggregateError).errors.map((each) => `\n  ${messageOf(each)}`).join('');
    if (authRefusal.test(reasons))
      throw new UserError(`the etcd of store.endpoints refuses access:${reasons}\n${authAdvice}`);
    const next =
      'Check that etcd runs, and that store.caFile, store.certFile and store.keyFile are valid for its client port';
    throw new UserError(`no etcd of store.endpoints answers:${reasons}\n${next}`);
  }
}

/** Returns why the etcd's data cannot be a recent snapshot of the cluster's own store, or undefined. */
async function misfitOf({ dataDir, replicas }: Layout, { header, kvs }: RangeResponse): Promise<string | undefined> {
  if (kvs[0] === undefined) return 'has no data of this cluster';
  const { readStoredKey } = await import('../../store/etcd/member/member.ts');
  for (const { dir } of replicas) {
    const own = await readStoredKey(dir, firstKey).catch(() => undefined); // damage may be the reason for the move
    if (own?.value === undefined) continue;
    const uids = [clusterUidIn(own.value), clusterUidIn(kvs[0].value)];
    if (!uids.includes(undefined) && uids[0] !== uids[1]) return 'has the data of another cluster';
    const restored = restoredRevisionOf(dataDir);
    const isOlder = (header?.revision ?? 0) < restored && restored <= own.revision;
    return isOlder ? "has data from before this cluster's last restore or recovery" : undefined;
  }
  return undefined;
}

/** Throws if the external etcd is unusable, or if the config switches to a store that lacks the cluster's data. */
export async function checkStore(
  config: ClusterConfig,
  existing: Layout | undefined,
  say: ReportProgress,
): Promise<void> {
  checkKeys(config);
  const wasOwn = existing !== undefined && hasOwnStore(existing.config);
  if (hasOwnStore(config)) {
    await foundersOfLeftData(config);
    if (existing === undefined || wasOwn) return;
    throw new UserError(
      `the data of this cluster is in the etcd at ${existing.config.store.endpoints.join(', ')}, so store.endpoints cannot be empty. See ${guide}`,
    );
  }
  if (wasOwn && runningComponents(existing).length > 0) {
    throw new UserError(`a running cluster cannot change to an external etcd. Move its data as in ${guide}`);
  }
  const defaults = valuesOf(parseClusterConfig('', ''), keysOfOwnStore);
  const unused = changedKeys(defaults, valuesOf(config, keysOfOwnStore));
  if (unused.length > 0) say(`These keys have no effect with store.endpoints: ${unused.join(', ')}`);
  const found = await firstKeyIn(config);
  const misfit =
    wasOwn && (everStarted(existing).length > 0 || isRestored(existing.dataDir))
      ? await misfitOf(existing, found)
      : undefined;
  if (misfit !== undefined)
    throw new UserError(`the etcd of store.endpoints ${misfit}. Move this cluster's data there first, as in ${guide}`);
  if (existing === undefined && found.kvs.length > 0)
    say('The etcd of store.endpoints already holds the data of a cluster. The new cluster will use that data');
}
