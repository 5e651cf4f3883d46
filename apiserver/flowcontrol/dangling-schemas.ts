/** Sets the `Dangling` condition of flow schemas, which shows whether their priority level is missing. */
import { goQuote } from '../../api/meta/go-text.ts';
import type { KubeObject } from '../../api/meta/kube-object.ts';
import type { FlowSchema } from '../../api/types/flowcontrol-v1.ts';
import { nextRound, rfc3339, type Clock } from '../../base/clock.ts';
import { bootstrapObjects } from '../authorization/bootstrap-policy.ts';
import type { ObjectStore } from '../objects/object-store.ts';
import type { LiveObjects } from './flow-controller.ts';

const checkIntervalMs = 500;

export interface FlowObjects {
  readonly schemas: LiveObjects<FlowSchema>;
  readonly levels: LiveObjects<{ readonly metadata?: { readonly name?: string } }>;
}

const isDefault = ({ metadata }: FlowSchema): boolean =>
  bootstrapObjects.some((object) => object.kind === 'FlowSchema' && object.metadata?.name === metadata?.name);

/** Returns the schema with the correct condition; undefined if it needs no change. */
function corrected(schema: FlowSchema, levels: FlowObjects['levels'], nowMs: number): FlowSchema | undefined {
  const level = schema.spec?.priorityLevelConfiguration?.name ?? '';
  const exists = levels.all().some(({ metadata }) => metadata?.name === level);
  const message =
    `This FlowSchema references the PriorityLevelConfiguration object named ${goQuote(level)} ` +
    (exists ? 'and it exists' : 'but there is no such object');
  const conditions = schema.status?.conditions ?? [];
  if (conditions.some((condition) => condition.message === message)) return undefined;
  const [status, reason] = exists ? ['False', 'Found'] : ['True', 'NotFound'];
  const dangling = { type: 'Dangling', status, reason, message, lastTransitionTime: rfc3339(nowMs) };
  return { ...schema, status: { conditions: [...conditions.filter(({ type }) => type !== 'Dangling'), dangling] } };
}

/**
 * Keeps the `Dangling` conditions up to date until the signal aborts. It skips the default schemas, because setting
 * their condition would take a dozen writes in each new cluster.
 */
export async function markDanglingSchemas(
  { schemas, levels }: FlowObjects,
  store: ObjectStore,
  clock: Clock,
  signal: AbortSignal,
): Promise<void> {
  const changes = (): number => schemas.changes + levels.changes;
  let seen = -1;
  while (!signal.aborted) {
    seen = changes();
    for (const schema of schemas.all()) {
      const next = isDefault(schema) ? undefined : corrected(schema, levels, clock.nowMs());
      if (next === undefined) continue;
      const update = store.update(
        'flowcontrol.apiserver.k8s.io',
        'flowschemas',
        structuredClone(next) as KubeObject,
        'status',
      );
      await update.catch(() => (seen = -1));
    }
    await nextRound(checkIntervalMs, clock, signal, () => changes() !== seen);
  }
}
