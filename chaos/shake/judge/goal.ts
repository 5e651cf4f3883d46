import type { KubeObject } from '../../../client/types.ts';
import type { Step } from '../steps.ts';
import { fieldsOf, isCustom } from './fields.ts';
import { isIgnored, type Ignored } from './ignored.ts';
import { idOf, namedOf } from './state.ts';

const unfinished = /^"(fail|error|pending|creating|initiali[sz]ing|provisioning|not ?ready)/i;

/** For each field path, the values that mark a custom resource as not ready: still reconciling, or failed. */
const unreadyValues: Readonly<Record<string, RegExp>> = {
  'status.conditions[Ready].status': /^"(False|Unknown)"$/,
  'status.conditions[Available].status': /^"(False|Unknown)"$/,
  'status.phase': unfinished,
  'status.state': unfinished,
};

function reasonOf(object: KubeObject, id: string, ignored: readonly Ignored[]): string | undefined {
  const fields = fieldsOf(object);
  const path = Object.keys(unreadyValues).find(
    (one) => unreadyValues[one]!.test(fields.get(one) ?? '') && !isIgnored(ignored, id, one),
  );
  if (path === undefined) return undefined;
  const message = fields.get(path.replace(/\w+$/, 'message'));
  return `${id} has ${path} ${fields.get(path)}${message === undefined ? '' : `: ${message}`}`;
}

/**
 * Returns a line for each custom resource of the steps that has never been ready. Being ready once is enough, because a
 * step may leave a resource unready on purpose. `states` has the objects at the end of each step so far.
 */
export function missedGoals(
  steps: readonly Step[],
  states: readonly (readonly KubeObject[])[],
  ignored: readonly Ignored[],
): string[] {
  const wanted = new Set(
    steps.flatMap(({ objects }) => objects.map(({ kind, metadata }) => `${kind} ${metadata.name}`)),
  );
  const reached = new Set<string>();
  const reasons = new Map<string, string>();
  for (const object of states.flat()) {
    if (!isCustom(object) || !wanted.has(`${object.kind} ${object.metadata?.name}`)) continue;
    const id = idOf(namedOf(object));
    const reason = reasonOf(object, id, ignored);
    if (reason === undefined || isIgnored(ignored, id)) reached.add(id);
    else reasons.set(id, reason);
  }
  return [...reasons].filter(([id]) => !reached.has(id)).map(([, reason]) => reason);
}
