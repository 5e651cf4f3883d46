interface WithConditions {
  readonly status?: { readonly conditions?: readonly { readonly type: string; readonly status: string }[] };
}

/** True if the object's Ready condition is True. Pods, nodes and other kinds have this condition. */
export const isReady = ({ status }: WithConditions): boolean =>
  status?.conditions?.some(({ type, status: is }) => type === 'Ready' && is === 'True') === true;
