import { mkdirSync } from 'node:fs';
import { join } from 'node:path';
import { Egress } from '../../apiserver/egress/egress.ts';
import { createLog } from '../../base/log.ts';
import { notice } from '../../base/print.ts';
import { UserError } from '../../base/user-error.ts';
import { socketIn } from '../../base/net/unix-socket.ts';
import { customResourceDefinitions } from '../../client/resources.ts';
import type { KubeClient } from '../../client/types.ts';
import {
  withAdminClient,
  checkPortsFree,
  ensurePki,
  onReservedPorts,
  withChoices,
  storeFlagsOf,
  readPair,
} from '../../cluster/cluster.ts';
import { parseClusterConfig, saveState, type Layout } from '../../cluster/files.ts';
import { runWholeCluster } from '../../cluster/host.ts';
import { restoreBackup } from '../../store/etcd/backup/restore.ts';
import { bootstrapOf } from '../../store/etcd/options/member-options.ts';
import { withBackup } from '../backup/with-backup.ts';
import { serveRecordedNodes } from './recorded-nodes.ts';
import type { RecordingMetadata } from './recording-file.ts';
import { writeTrimmed } from './trimmed-store.ts';

const keepsAllFields = {
  schema: { openAPIV3Schema: { type: 'object', 'x-kubernetes-preserve-unknown-fields': true } },
  selectableFields: undefined,
};

/**
 * Changes each CRD that has a conversion webhook to serve only the versions in which objects are stored. The webhook
 * does not run during a replay, so the custom resources could not be read otherwise. With several such versions, the
 * schemas go too, because one version's schema would prune the fields of another.
 */
async function withoutConversion(client: KubeClient): Promise<void> {
  const definitions = client.resource(customResourceDefinitions);
  const { items } = await definitions.list();
  for (const { metadata, spec, status } of items) {
    if (spec.conversion?.strategy !== 'Webhook') continue;
    const stored = status?.storedVersions ?? [];
    const isMixed = stored.length > 1;
    if (isMixed)
      notice(`each of the ${spec.names.plural} has the fields of its stored version: ${stored.join(' or ')}`);
    const versions = spec.versions.map((version) => ({
      ...version,
      served: version.storage || stored.includes(version.name),
      ...(isMixed && keepsAllFields),
    }));
    const change = { spec: { conversion: { strategy: 'None', webhook: null }, versions } };
    await definitions.patch(metadata?.name ?? '', 'merge', change);
  }
}

async function restoreStore(layout: Layout, recorded: string, revisionMax?: number): Promise<void> {
  const [replica] = layout.replicas;
  const file = join(layout.dataDir, 'moment.db');
  await withBackup(recorded, (backup) => {
    const first = Math.max(1, backup.compactRevision());
    if (revisionMax !== undefined && revisionMax < first) {
      throw new UserError(`the recording begins at revision ${first}`);
    }
    return writeTrimmed(backup, file, { forgetLeases: true, revisionMax });
  });
  await restoreBackup({ file, dataDir: replica!.dir, bootstrap: bootstrapOf(storeFlagsOf(layout, replica!)) });
}

export interface ReplayOptions {
  /** the unpacked recording */
  readonly folder: string;
  readonly dataDir: string;
  readonly about: RecordingMetadata;
  /** 0 or undefined for any free port */
  readonly port?: number | undefined;
  /** opens the cluster as it was at this store revision; by default at the last recorded one */
  readonly revision?: number | undefined;
}

/** Runs the recorded cluster in this process: its store and an API server, but no controllers, scheduler or nodes. */
export async function startReplayed({ folder, dataDir, about, port, revision }: ReplayOptions): Promise<Layout> {
  const base = parseClusterConfig('', 'replay');
  const nodes = { ...base.nodes, count: 0 };
  const config = { ...base, name: about.cluster, network: about.network, dataDir, replicas: 1, nodes };
  const isChosen = port !== undefined && port !== 0;
  const layout = saveState(isChosen ? withChoices(config, { port }, 'flags', false) : await onReservedPorts(config));
  if (isChosen) await checkPortsFree(layout, false);
  await ensurePki(layout, false);
  await restoreStore(layout, join(folder, 'store.db'), revision);
  mkdirSync(layout.runDir, { recursive: true });
  const socketPath = socketIn(layout.runDir, 'recorded');
  const tls = readPair(layout.pkiDir, 'apiserver');
  await serveRecordedNodes({ socketPath, folder, recordedAt: about.recordedAt, tls });
  const noCertificates = {};
  const apiServer = {
    egress: new Egress({ cluster: { socketPath }, controlplane: { socketPath } }),
    // one server plays all kubelets, so its certificate cannot name their recorded addresses
    kubeletClient: { current: () => noCertificates },
    admission: {
      disable: [
        'ServiceAccount',
        'MutatingAdmissionWebhook',
        'ValidatingAdmissionWebhook',
        'MutatingAdmissionPolicy',
        'ValidatingAdmissionPolicy',
      ],
    },
  };
  mkdirSync(layout.logDir, { recursive: true });
  const log = createLog('cluster', 'info', [join(layout.logDir, 'cluster.log')]);
  await runWholeCluster(layout, { controllers: false, apiServer }, log);
  await withAdminClient(layout, [layout.balancerUrl], 'kuorum-replay', withoutConversion);
  return layout;
}
