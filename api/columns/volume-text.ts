export const phaseOf = (object: { metadata?: { deletionTimestamp?: string } }, phase: string | undefined): string =>
  object.metadata?.deletionTimestamp ? 'Terminating' : (phase ?? '');

/** the legacy annotation that predates the `storageClassName` field */
export const oldClassAnnotation = 'volume.beta.kubernetes.io/storage-class';
