/** Reads audit policy files and batches writes to audit logs, for `kuorum apiserver` and the log export. */
import { readFileSync } from 'node:fs';
import { readYamlFile } from '../api/codec/yaml.ts';
import { auditPolicyShape } from '../api/meta/configuration-shapes.ts';
import { isDns1123Subdomain } from '../api/meta/names.ts';
import { decodeShape } from '../base/json-shape.ts';
import type { Log } from '../base/log.ts';
import { yamlText } from '../base/text/yaml-text.ts';
import { messageOf, UserError } from '../base/user-error.ts';
import { fieldWarner, warnOfUnknownFields, type WarnOfField } from './warn-of-unknown-fields.ts';
import { readAuditPolicy } from './audit/audit-policy.ts';
import type { AuditSink } from './audit/audit-record.ts';
import { BatchingSink, type BatchSettings } from './audit/batching-sink.ts';
import type { FileSink } from './audit/file-sink.ts';

/** Warns of invalid group names such as `apps/v1`, because they match no request. */
function warnOfInvalidGroups(document: unknown, warn: WarnOfField): void {
  const { rules = [] } = decodeShape(document, auditPolicyShape);
  for (const [i, { resources = [] }] of rules.entries()) {
    for (const [j, { group }] of resources.entries()) {
      if (!group || group === '*' || isDns1123Subdomain(group).length === 0) continue;
      warn(`rules[${i}].resources[${j}].group`, `"${group}" is not the name of an API group`);
    }
  }
}

/** Reads an audit policy. `setting` is the flag or configuration key that named the file; error messages quote it. */
export function readPolicyFile(setting: string, path: string, log: Log): ReturnType<typeof readAuditPolicy> {
  try {
    const document = readYamlFile(yamlText(readFileSync(path)));
    const policy = readAuditPolicy(document);
    const flag = setting.replace(/^--/, '');
    warnOfUnknownFields(flag, document, auditPolicyShape, log);
    warnOfInvalidGroups(document, fieldWarner(flag, log));
    return policy;
  } catch (error) {
    throw new UserError(`${setting} ${path}: ${messageOf(error)}`);
  }
}

/** Returns a sink that writes to `file` in batches. Closing the sink writes the last batch and then closes `file`. */
export function inBatches(file: FileSink, settings: BatchSettings, log: Log): AuditSink {
  const batches = new BatchingSink({
    ...settings,
    log,
    retryMs: 1000,
    send: async (events) => file.append(events.join('\n')),
  });
  return { write: (event) => batches.write(event), close: () => batches.close().then(() => file.close()) };
}
