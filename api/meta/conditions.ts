interface Condition {
  readonly type: string;
  readonly status: string;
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
