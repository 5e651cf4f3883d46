interface Condition {
  readonly type?: string;
  readonly status?: string;
  readonly lastTransitionTime?: string | null;
}

interface WithConditions<C extends Condition = Condition> {
  readonly status?: { readonly conditions?: readonly C[] };
}

export const conditionOf = <C extends Condition>(object: WithConditions<C> | undefined, type: string): C | undefined =>
  object?.status?.conditions?.find((condition) => condition.type === type);

export const isConditionTrue = ({ status }: WithConditions, type: string): boolean =>
  status?.conditions?.some((condition) => condition.type === type && condition.status === 'True') === true;

/** True if the condition Ready is True. Works for pods, nodes and any other kind with that condition. */
export const isReady = (object: WithConditions): boolean => isConditionTrue(object, 'Ready');

/** Replaces the condition of the same type, or appends it. Its `lastTransitionTime` changes only if its status does. */
export function setCondition<C extends Condition>(
  conditions: readonly C[] | undefined,
  condition: Condition & Omit<NoInfer<C>, 'lastTransitionTime'>,
  now: string,
): C[] {
  const all = conditions ?? [];
  const before = all.find(({ type }) => type === condition.type);
  const lastTransitionTime = (before?.status === condition.status && before?.lastTransitionTime) || now;
  const next = { ...condition, lastTransitionTime } as C;
  return before === undefined ? [...all, next] : all.map((each) => (each === before ? next : each));
}
