/** Means that an object to which a pod refers is missing or unusable. Users see the message unchanged. */
export class MissingSourceError extends Error {
  override name = 'MissingSourceError';
}
