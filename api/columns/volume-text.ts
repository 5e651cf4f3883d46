export const phaseOf = (object: { metadata?: { deletionTimestamp?: string } }, phase: string | undefined): string =>
  object.metadata?.deletionTimestamp ? 'Terminating' : (phase ?? '');
