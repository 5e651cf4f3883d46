import { readFileSync } from 'node:fs';
import { readYamlFile } from '../../../api/codec/yaml.ts';
import { readAuditPolicy } from '../../../apiserver/audit/audit-policy.ts';
import { BatchingSink } from '../../../apiserver/audit/batching-sink.ts';
import { FileSink } from '../../../apiserver/audit/file-sink.ts';
import type { ApiServerOptions } from '../../../apiserver/server.ts';
import { warnOfUnknownFields } from '../../../apiserver/warn-of-unknown-fields.ts';
import type { Log } from '../../../base/log.ts';
import { messageOf, UserError } from '../../../base/user-error.ts';
import { yamlText } from '../../../base/text/yaml-text.ts';
import type { Layout } from '../../state/layout/layout.ts';
import { logFileOf } from '../../processes/processes.ts';
import { auditLogOf } from './log-names.ts';

/**
 * Records writes, and gets and lists of Secrets. Leaves out Leases, Events, node and pod status, and the authentication
 * and authorization APIs.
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
    { level: 'Metadata', verbs: ['get', 'list'], resources: [{ group: '', resources: ['secrets'] }] },
    { level: 'None', verbs: ['get', 'list', 'watch'] },
    { level: 'Metadata' },
  ],
};

const batches = { bufferMax: 10_000, batchMax: 400, waitMs: 1000, perSecond: 0, burst: 0, retryMs: 1000 };

/** Returns the audit log of a replica, for the export. Throws a UserError if the policy cannot be read. */
export function auditToFile(layout: Layout, replica: string, log: Log): NonNullable<ApiServerOptions['audit']> {
  const { auditPolicy } = layout.config.otlp;
  const file = new FileSink({
    path: logFileOf(layout, auditLogOf(replica)),
    bytesMax: 0, // the replica rotates it like the other logs
    backupsMax: 0,
    ageMsMax: 0,
    compress: false,
  });
  const sink = new BatchingSink({
    ...batches,
    log,
    send: async (events) => {
      if (!file.write(events.join('\n'))) throw new Error('cannot write the audit log');
    },
  });
  return {
    policy: policyFrom(auditPolicy, log),
    sink: {
      write: (event) => sink.write(event),
      close: async () => {
        await sink.close();
        await file.close();
      },
    },
  };
}

function policyFrom(path: string, log: Log): ReturnType<typeof readAuditPolicy> {
  if (path === '') return readAuditPolicy(defaultPolicy);
  try {
    const document = readYamlFile(yamlText(readFileSync(path)));
    warnOfUnknownFields('audit-policy-file', document, log, 'otlp.auditPolicy');
    return readAuditPolicy(document);
  } catch (error) {
    throw new UserError(`otlp.auditPolicy ${path}: ${messageOf(error)}`);
  }
}
