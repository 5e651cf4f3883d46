import { inBatches, readPolicyFile } from '../../../apiserver/audit-files.ts';
import { readAuditPolicy } from '../../../apiserver/audit/audit-policy.ts';
import { FileSink } from '../../../apiserver/audit/file-sink.ts';
import type { ApiServerOptions } from '../../../apiserver/server.ts';
import type { Log } from '../../../base/log.ts';
import type { Layout } from '../../state/layout/layout.ts';
import { logFileOf } from '../../processes/processes.ts';
import { auditLogOf } from './log-names.ts';

/**
 * Records all write requests, and all reads of Secrets. Leaves out Leases, Events, node and pod status, and
 * the authentication and authorization APIs.
 */
const defaultPolicy = {
  apiVersion: 'audit.k8s.io/v1',
  kind: 'Policy',
  omitStages: ['RequestReceived'],
  rules: [
    {
      level: 'None',
      resources: [
        { group: 'coordination.k8s.io', resources: ['leases'] },
        { group: '', resources: ['events', 'nodes/status', 'pods/status'] },
        { group: 'events.k8s.io', resources: ['events'] },
        { group: 'authentication.k8s.io' },
        { group: 'authorization.k8s.io' },
      ],
    },
    { level: 'Metadata', verbs: ['get', 'list', 'watch'], resources: [{ group: '', resources: ['secrets'] }] },
    // over a WebSocket, these are GET requests
    { level: 'Metadata', resources: [{ group: '', resources: ['pods/exec', 'pods/attach', 'pods/portforward'] }] },
    { level: 'None', verbs: ['get', 'list', 'watch'] },
    { level: 'Metadata' },
  ],
};

const batches = { bufferMax: 10_000, batchMax: 400, waitMs: 1000, perSecond: 0, burst: 0 };

/** Returns options that write a replica's audit log to a file for OTLP export. Throws a UserError for a bad policy. */
export function auditToFile(layout: Layout, replica: string, log: Log): NonNullable<ApiServerOptions['audit']> {
  const { auditPolicy } = layout.config.otlp;
  const policy =
    auditPolicy === '' ? readAuditPolicy(defaultPolicy) : readPolicyFile('otlp.auditPolicy', auditPolicy, log);
  const file = new FileSink({
    path: logFileOf(layout, auditLogOf(replica)),
    bytesMax: 0, // no rotation by the sink: the replica rotates this file like its other logs
    backupsMax: 0,
    ageMsMax: 0,
    compress: false,
  });
  return { policy, sink: inBatches(file, batches, log) };
}
