import type { ClientConfig } from '../../client/types.ts';
import { namespaces } from '../../client/resources.ts';
import { version } from '../../base/version.ts';
import type { TopicName } from '../model/messages.ts';
import { ApiAccess } from './api-access.ts';
import { DashboardServer } from './dashboard-server.ts';
import { draftChange } from './draft-change.ts';
import type { Handler, Handlers } from './exchange.ts';
import { findObjects } from './find-objects.ts';
import { ClusterRecord } from '../../diagnosis/record/cluster-record.ts';
import { RecordFeed } from './record/feed-record.ts';
import { PageLoading } from './page-loading.ts';
import { openTerminal } from './open-terminal.ts';
import { showChanges } from './show-changes.ts';
import { showEvidence } from './show-evidence.ts';
import { showLogs } from './show-logs.ts';
import { showObject } from './show-object.ts';
import { showOutage } from './show-outage.ts';
import { showProblems } from './show-problems.ts';
import { rememberReplicas, showReplicas, type ReplicaSource } from './show-replicas.ts';
import { showRollout } from './show-rollout.ts';
import { showUse } from './show-use.ts';
import { showTable } from './show-table.ts';

export interface DashboardSettings {
  readonly config: ClientConfig;
  readonly port: number;
  readonly pageFolder: string;
  readonly isReadOnly: boolean;
  /** the cluster's display name */
  readonly cluster: string;
  readonly namespace: string;
  readonly replicas?: ReplicaSource;
}

export interface Dashboard {
  readonly port: number;
  /** returns a single-use login URL */
  newLink(): string;
  close(): Promise<void>;
}

const namespacesMax = 5000;
const readOnlyText = 'the dashboard was started with --read-only';

const refuse = (): Promise<never> => Promise.reject(new Error(readOnlyText));

const handlersOf = (
  { config, isReadOnly, ...settings }: DashboardSettings,
  api: ApiAccess,
  record: ClusterRecord,
  feed: RecordFeed,
  loading: PageLoading,
): Handlers => {
  const changing = <T extends TopicName>(handler: Handler<T>): Handler<T> => (isReadOnly ? refuse : handler);
  const replicas = settings.replicas && rememberReplicas(settings.replicas);
  const problems = showProblems(record, feed, replicas);
  return {
    outage: showOutage(api),
    kinds: async (_input, { send }) => send(await api.kinds()),
    namespaces: async (_input, { send }) => {
      const list = await api.client.resource(namespaces, { metadataOnly: true }).list({ limit: namespacesMax });
      await send(list.items.map(({ metadata }) => metadata?.name ?? ''));
    },
    problems: (input, exchange) => {
      const send: typeof exchange.send = (list) => {
        loading.ends();
        return exchange.send(list);
      };
      return problems(input, { ...exchange, send });
    },
    evidence: showEvidence(api, record, feed.knows),
    object: showObject(api, record, feed.knows),
    logs: showLogs(api, record),
    changes: showChanges(record, feed),
    rollout: showRollout(record),
    replicas: showReplicas(replicas),
    draft: changing(draftChange(api)),
    delete: changing(async ({ kind, namespace, name, uid }, { send }) => {
      const preconditions = uid ? { uid } : undefined; // objects of aggregated APIs may have no uid
      const options = { apiVersion: 'v1', kind: 'DeleteOptions', propagationPolicy: 'Background', preconditions };
      await api.client.request('DELETE', await api.pathOf(kind, namespace, name), options);
      await send(true);
    }),
    terminal: changing(openTerminal(api, config)),
    'act-on-replica': changing(async ({ action, replica }, { send }) => {
      await replicas?.act(action, replica);
      await send(true);
    }),
    use: showUse(api, record),
    search: findObjects(record),
    table: showTable(api, record),
  };
};

/** Starts the dashboard's server on 127.0.0.1. It calls the API server only with the credentials in `config`. */
export async function startDashboard(settings: DashboardSettings): Promise<Dashboard> {
  const { config, port, pageFolder, isReadOnly, cluster, namespace, replicas } = settings;
  const api = new ApiAccess(config);
  const record = new ClusterRecord();
  const loading = new PageLoading();
  const feed = new RecordFeed(api, record, namespace, () => loading.over());
  const end = new AbortController();
  const server = await DashboardServer.listen({
    port,
    pageFolder,
    handlers: handlersOf(settings, api, record, feed, loading),
    onLoad: () => loading.begins(),
    welcome: () => ({
      cluster,
      namespace,
      isReadOnly,
      version,
      hasReplicas: replicas !== undefined,
      server: config.servers[0] ?? '',
    }),
  }).catch(async (error: unknown) => {
    await api.close();
    throw error;
  });
  void feed.run(end.signal);
  return {
    port: server.port,
    newLink: () => server.newLink(),
    close: async () => {
      end.abort();
      await server.close();
      await api.close();
    },
  };
}
