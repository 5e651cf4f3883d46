interface WithConditions {
  readonly status?: { readonly conditions?: readonly { readonly type: string; readonly status: string }[] };
}

export const isConditionTrue = ({ status }: WithConditions, type: string): boolean =>
  status?.conditions?.some((condition) => condition.type === type && condition.status === 'True') === true;

/** Pods, nodes and other kinds have the condition Ready. */
export const isReady = (object: WithConditions): boolean => isConditionTrue(object, 'Ready');
