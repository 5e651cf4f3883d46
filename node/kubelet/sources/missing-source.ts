/** Thrown if an object that a pod references is missing or unusable. Users see the message unchanged. */
export class MissingSourceError extends Error {
  override name = 'MissingSourceError';
}
