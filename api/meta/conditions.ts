interface WithConditions {
  readonly status?: { readonly conditions?: readonly { readonly type: string; readonly status: string }[] };
}

export const isConditionTrue = ({ status }: WithConditions, type: string): boolean =>
  status?.conditions?.some((condition) => condition.type === type && condition.status === 'True') === true;

/** True if the condition Ready is True. Works for pods, nodes and any other kind with that condition. */
export const isReady = (object: WithConditions): boolean => isConditionTrue(object, 'Ready');
