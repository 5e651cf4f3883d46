import { sleep, type Clock } from '../../base/clock.ts';
import { semanticEqual } from '../../api/meta/deep-equal.ts';
import type { Log } from '../../base/log.ts';
import { bootstrapObjects } from '../authorization/bootstrap-policy.ts';
import type { KubeObject } from '../../api/meta/kube-object.ts';
import type { ObjectStore } from '../objects/object-store.ts';
import { mandatory } from './flow-controller.ts';

const group = 'flowcontrol.apiserver.k8s.io';
const kinds = [
  { kind: 'PriorityLevelConfiguration', resource: 'prioritylevelconfigurations' },
  { kind: 'FlowSchema', resource: 'flowschemas' },
];
const autoUpdate = 'apf.kubernetes.io/autoupdate-spec';
const periodMs = 60_000;

/** Returns the default spec. The priority level `exempt` keeps its stored `spec.exempt`, which users may change. */
function wantedSpec(object: KubeObject, present: KubeObject): unknown {
  const isExemptLevel = object.kind === 'PriorityLevelConfiguration' && object.metadata?.name === 'exempt';
  const own = (present['spec'] as KubeObject | undefined)?.['exempt'];
  return isExemptLevel && own !== undefined ? { ...(object['spec'] as object), exempt: own } : object['spec'];
}

/**
 * True if the server may reset a default object: it is mandatory, has `autoupdate-spec=true`, or lacks that annotation
 * and was never changed.
 */
function isOurs({ metadata }: KubeObject): boolean {
  if (mandatory.includes(metadata?.name ?? '')) return true;
  const annotation = metadata?.annotations?.[autoUpdate];
  return annotation === undefined ? metadata?.generation === 1 : annotation === 'true';
}

export async function maintainFlowConfigurationOnce(store: ObjectStore): Promise<void> {
  for (const { kind, resource } of kinds) {
    const present = new Map((await store.list(group, resource)).map((object) => [object.metadata?.name, object]));
    for (const object of bootstrapObjects.filter((each) => each.kind === kind)) {
      const found = present.get(object.metadata?.name);
      if (found === undefined) await store.ensure(group, resource, structuredClone(object));
      else if (isOurs(found)) {
        const spec = wantedSpec(object, found);
        if (!semanticEqual(spec, found['spec']))
          await store.update(group, resource, { ...structuredClone(found), spec });
      }
    }
  }
}

/** Maintains the default flow schemas and priority levels until the signal aborts. */
export async function maintainFlowConfiguration(
  store: ObjectStore,
  clock: Clock,
  log: Log,
  signal: AbortSignal,
): Promise<void> {
  while (!signal.aborted) {
    await sleep(periodMs, clock, signal).catch(() => {});
    if (signal.aborted) return;
    await maintainFlowConfigurationOnce(store).catch((error: unknown) =>
      log.debug({ err: error }, 'could not check the flow control configuration'),
    );
  }
}
