import { dirname } from 'node:path';
import { inBatches, readPolicyFile } from '../../apiserver/audit-files.ts';
import { eventHead, type AuditSink } from '../../apiserver/audit/audit-record.ts';
import { BatchingSink, type BatchSettings } from '../../apiserver/audit/batching-sink.ts';
import { FileSink } from '../../apiserver/audit/file-sink.ts';
import { allOf, TruncatingSink } from '../../apiserver/audit/truncating-sink.ts';
import type { Egress } from '../../apiserver/egress/egress.ts';
import type { ApiServerOptions } from '../../apiserver/server.ts';
import { WebhookClient } from '../../apiserver/egress/webhook-client.ts';
import { dayMs } from '../../base/clock.ts';
import { makeFolderSync } from '../../base/files/make-folder.ts';
import { mebibyte } from '../../base/files/read-text.ts';
import type { Log } from '../../base/log.ts';
import { UserError } from '../../base/user-error.ts';
import { withErrorPrefix } from '../../base/with-error-prefix.ts';
import type { FlagValues } from '../flags/flags.ts';
import { targetOfKubeconfig } from './target-of-kubeconfig.ts';

/** The default of lumberjack, the library with which kube-apiserver writes its audit log. */
const fileMegabytesDefault = 100;
const webhookTimeoutMs = 30_000;

function batchesFrom(values: FlagValues, prefix: string): BatchSettings {
  const perSecond = Number(values.text(`${prefix}-batch-throttle-qps`));
  if (!Number.isFinite(perSecond) || perSecond < 0) {
    throw new UserError(`--${prefix}-batch-throttle-qps must be a number of at least 0`);
  }
  const bufferMax = values.number(`${prefix}-batch-buffer-size`);
  const batchMax = values.number(`${prefix}-batch-max-size`);
  if (batchMax > bufferMax) {
    throw new UserError(
      `invalid audit batch maximum batch size ${batchMax}, must be less than or equal to buffer size ${bufferMax}`,
    );
  }
  return {
    bufferMax,
    batchMax,
    waitMs: values.number(`${prefix}-batch-max-wait`),
    perSecond: values.boolean(`${prefix}-batch-throttle-enable`) ? perSecond : 0,
    burst: values.number(`${prefix}-batch-throttle-burst`),
  };
}

function truncating(values: FlagValues, prefix: string, sink: AuditSink): AuditSink {
  if (!values.boolean(`${prefix}-truncate-enabled`)) return sink;
  return new TruncatingSink(sink, values.number(`${prefix}-truncate-max-event-size`));
}

function fileSink(values: FlagValues, path: string, log: Log): AuditSink {
  const file = withErrorPrefix('--audit-log-path', () => {
    makeFolderSync(dirname(path), 0o700);
    return new FileSink({
      path,
      bytesMax: (values.number('audit-log-maxsize') || fileMegabytesDefault) * mebibyte,
      backupsMax: values.number('audit-log-maxbackup'),
      ageMsMax: values.number('audit-log-maxage') * dayMs,
      compress: values.boolean('audit-log-compress'),
      log,
    });
  });
  if (values.text('audit-log-mode') !== 'batch') return truncating(values, 'audit-log', file);
  return truncating(values, 'audit-log', inBatches(file, batchesFrom(values, 'audit-log'), log));
}

/** Returns an EventList as JSON. Its items omit `kind` and `apiVersion`. */
const listOf = (events: readonly string[]): string =>
  `{"kind":"EventList","apiVersion":"audit.k8s.io/v1","metadata":{},"items":[${events.map((event) => event.replace(eventHead, '{')).join(',')}]}`;

function webhookSink(values: FlagValues, path: string, egress: Egress, log: Log): AuditSink {
  const client = new WebhookClient(egress);
  const target = targetOfKubeconfig('audit-webhook-config-file', path);
  const isBatch = values.text('audit-webhook-mode') === 'batch';
  const batches = new BatchingSink({
    ...batchesFrom(values, 'audit-webhook'),
    ...(!isBatch && { batchMax: 1, waitMs: 1, perSecond: 0 }),
    log,
    retryMs: values.number('audit-webhook-initial-backoff'),
    send: async (events) => {
      await client.send(target, listOf(events), webhookTimeoutMs);
    },
  });
  const close = async (): Promise<void> => {
    await batches.close();
    client.close();
  };
  return truncating(values, 'audit-webhook', { write: (event) => batches.write(event), close });
}

export function auditFrom(values: FlagValues, egress: Egress, log: Log): ApiServerOptions['audit'] {
  const policyFile = values.optional('audit-policy-file');
  const logPath = values.optional('audit-log-path');
  const webhook = values.optional('audit-webhook-config-file');
  if (logPath === undefined && webhook === undefined) return undefined;
  if (policyFile === undefined) {
    log.warn({}, 'the audit log stays empty, because --audit-policy-file is not set');
    return undefined;
  }
  const policy = readPolicyFile('--audit-policy-file', policyFile, log);
  const sinks = [
    ...(logPath === undefined ? [] : [fileSink(values, logPath, log)]),
    ...(webhook === undefined ? [] : [webhookSink(values, webhook, egress, log)]),
  ];
  return { policy, sink: sinks.length === 1 && sinks[0] !== undefined ? sinks[0] : allOf(sinks) };
}
