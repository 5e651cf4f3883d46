import type { Pod } from '../../api/types/core-v1.ts';
import { systemClock } from '../../base/clock.ts';
import { messageOf } from '../../base/message-of.ts';
import { eventUidOf } from '../../diagnosis/model/causes/cluster-view.ts';
import { lastLines } from '../../diagnosis/diagnosis.ts';
import { fieldInTemplate, type Evidence, type EvidenceRequest } from '../../diagnosis/model/evidence.ts';
import { excerptOfLog, readLinesMax } from '../../diagnosis/model/mistakes/log-excerpt.ts';
import type { AnyObject, ObjectLink } from '../../diagnosis/model/object.ts';
import type { ApiAccess } from './api-access.ts';
import type { Handler } from './exchange.ts';
import { inspectContainer } from '../../diagnosis/inspect-container.ts';
import { nodeVerdicts } from './node-verdicts.ts';
import type { ClusterRecord } from '../../diagnosis/record/cluster-record.ts';
import { RecordView, type HasAllObjects } from '../../diagnosis/record/record-view.ts';
import { excerptOf } from './yaml-lines.ts';

const logLines = 30;

async function logOf(api: ApiAccess, { of, log }: EvidenceRequest): Promise<Evidence> {
  try {
    return log === undefined ? {} : { log: await lastLines(api.client, of, log, readLinesMax) };
  } catch (error) {
    return { logFailure: messageOf(error) };
  }
}

/**
 * Shows a pod's field in the place where users would edit it: in the template of the pod's Deployment, CronJob or the
 * like.
 */
function fieldLines(record: ClusterRecord, { of, root, field = '' }: EvidenceRequest, atMs: number): Evidence {
  const read = (link: ObjectLink): AnyObject | undefined => {
    const recorded = record.objects.get(link.uid);
    return recorded && record.versionAt(recorded, atMs);
  };
  const top = root.uid === of.uid ? undefined : read(root);
  const inTemplate = fieldInTemplate(top, field);
  if (top !== undefined && inTemplate !== undefined && of.kind === 'pods') {
    const excerpt = excerptOf(top, inTemplate);
    if (excerpt.length > 0) return { excerpt, excerptOf: root };
  }
  const object = read(of);
  return object === undefined ? {} : { excerpt: excerptOf(object, field), excerptOf: of };
}

/** Collects the evidence for a problem: the faulty field, events, the last log lines, and why the pod fits no node. */
export const showEvidence =
  (api: ApiAccess, record: ClusterRecord, knows: HasAllObjects): Handler<'evidence'> =>
  async (request, { send }) => {
    const { of, field, wantsNode = false, at } = request;
    const atMs = at === '' ? Infinity : Date.parse(at);
    const recorded = record.objects.get(of.uid);
    const object = recorded && record.versionAt(recorded, atMs);
    let evidence: Evidence = { events: record.events.about(eventUidOf(object) ?? of.uid, atMs) };
    const add = async (more: Evidence): Promise<void> => {
      evidence = { ...evidence, ...more };
      await send(evidence);
    };
    await add(field === undefined ? {} : fieldLines(record, request, atMs));
    // logs can be read only for the live state, not for a time in the past
    if (of.kind === 'pods' && object !== undefined && atMs === Infinity) {
      const read = await logOf(api, request);
      const cluster = new RecordView(record, knows, systemClock.nowMs());
      const { lines, mistake } = await inspectContainer(api.client, cluster, object as Pod, request, read.log ?? []);
      const marked = mistake?.field === undefined ? {} : fieldLines(record, { ...request, field: mistake.field }, atMs);
      await add({ ...read, ...(read.log && { log: excerptOfLog(lines, logLines) }), ...marked, mistake });
    }
    if (wantsNode && object !== undefined) await add(await nodeVerdicts(record, object as Pod, atMs));
  };
