import type { Pod } from '../../api/types/core-v1.ts';
import type { KubeClient } from '../../client/types.ts';
import { containersIn } from '../../diagnosis/model/causes/spec-references.ts';
import { kindId } from '../../diagnosis/model/kinds.ts';
import type { ClusterRecord, Recorded } from '../../diagnosis/record/cluster-record.ts';
import { hideSecrets } from '../../diagnosis/record/hide-secrets.ts';
import { RecordView } from '../../diagnosis/record/record-view.ts';
import { lastLines } from '../../diagnosis/diagnosis.ts';
import { eventLines, section } from '../../diagnosis/finding-text.ts';
import { inspectContainer } from '../../diagnosis/inspect-container.ts';
import { problemsText } from '../../diagnosis/problems-text.ts';
import { readCluster } from '../../diagnosis/read-cluster.ts';
import type { FoundTarget } from './find-target.ts';
import { objectLines } from './report.ts';

/** Logs are shown for at most this many pods, so that a test's output stays readable. */
const podsMax = 3;

const eventsOf = (record: ClusterRecord, objects: readonly Recorded[]) =>
  objects.flatMap(({ link, kindName }) =>
    record.events.about(link.uid).map((event) => ({ ...event, message: `${kindName} ${link.name}: ${event.message}` })),
  );

/**
 * Describes an object: the problems that `kuorum why` finds, its YAML, the events of the object and its dependents, and
 * the logs of its pods. It hides the values of Secrets, as `kuorum why` does.
 */
export async function explainObject(
  client: KubeClient,
  { ref, name, namespace }: FoundTarget,
  nowMs: number,
): Promise<string> {
  const reading = await readCluster(client, namespace);
  const { record, knows } = reading;
  const view = new RecordView(record, knows, nowMs);
  const top = record.named({ kind: kindId(ref.resource, ref.group), namespace, name });
  const family = [...record.objects.values()].filter((each) => top && [each, ...record.ownersOf(each)].includes(top));
  // if the object has no problem of its own, report those of the whole cluster: a crashed operator, for example, may
  // explain why the object is missing or unchanged
  const own = top && (await problemsText(client, reading, { namespace, uid: top.link.uid }));
  const problems = own || (await problemsText(client, reading, { namespace: '' }));
  const object = await client
    .resource(ref)
    .get(name, namespace)
    .catch(() => undefined);
  const logs = family
    .filter(({ link }) => link.kind === 'pods')
    .slice(0, podsMax)
    .flatMap((recorded) => {
      const pod = record.versionAt(recorded) as Pod;
      return containersIn(pod.spec).map(async ([{ name: container }]) => {
        const title = `${recorded.link.name}/${container}`;
        if (problems.includes(title)) return [];
        const log = { container, previous: false };
        const logged = await lastLines(client, recorded.link, log).catch(() => []);
        const { lines } = await inspectContainer(client, view, pod, { log }, logged);
        return section(`log of ${title}`, lines);
      });
    });
  return [
    ...section(own ? 'problems' : 'other problems in the cluster', problems ? problems.split('\n') : []),
    ...section('object', object === undefined ? [] : objectLines(hideSecrets(object))),
    ...section('events', eventLines(eventsOf(record, family), nowMs)),
    ...(await Promise.all(logs)).flat(),
  ].join('\n');
}

/** Describes the cluster's problems and its most recent Warning events. */
export async function explainWarnings(client: KubeClient, nowMs: number): Promise<string> {
  const reading = await readCluster(client, 'default');
  const problems = await problemsText(client, reading, { namespace: '' });
  const warnings = eventsOf(reading.record, [...reading.record.objects.values()]).filter(({ isWarning }) => isWarning);
  return [
    ...section('problems', problems ? problems.split('\n') : []),
    ...section('last warnings', eventLines(warnings, nowMs)),
  ].join('\n');
}
