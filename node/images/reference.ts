import { splitImageName } from '../../base/text/image-name.ts';
import { isDigest } from './digest.ts';
import { ImageError } from './image-error.ts';

/** The parts of a name: `docker.io`, `library/nginx` and `1.27` for `nginx:1.27`. */
export interface ImageReference {
  readonly registry: string;
  readonly repository: string;
  /** undefined if there is a digest */
  readonly tag: string | undefined;
  readonly digest: string | undefined;
}

// github.com/distribution/reference, regexp.go
const registryPattern = /^(?:[a-zA-Z0-9](?:[a-zA-Z0-9.-]*[a-zA-Z0-9])?|\[[0-9a-fA-F:]+\])(?::[0-9]{1,5})?$/;
const componentPattern = /^[a-z0-9]+(?:(?:\.|__?|-+)[a-z0-9]+)*$/;
const tagPattern = /^\w[\w.-]{0,127}$/;
const nameLengthMax = 255;

function invalid(reference: string, reason: string): ImageError {
  return new ImageError('invalid', `not an image name: ${JSON.stringify(reference.slice(0, 300))} ${reason}`);
}

/** Parses an image name. Follows the grammar of Docker and containerd, but accepts only sha256 digests. */
export function parseReference(reference: string): ImageReference {
  const at = reference.indexOf('@');
  const digest = at < 0 ? undefined : reference.slice(at + 1);
  const named = at < 0 ? reference : reference.slice(0, at);
  if (digest !== undefined && !isDigest(digest)) throw invalid(reference, 'has no sha256 digest after the @');
  const colon = named.lastIndexOf(':');
  const hasTag = colon > named.lastIndexOf('/');
  const tag = hasTag ? named.slice(colon + 1) : 'latest';
  if (!tagPattern.test(tag)) throw invalid(reference, 'has a malformed tag');
  const { registry, repository } = splitImageName(hasTag ? named.slice(0, colon) : named);
  if (!registryPattern.test(registry)) throw invalid(reference, 'has a malformed registry');
  if (!repository.split('/').every((component) => componentPattern.test(component))) {
    throw invalid(reference, 'has a malformed repository: use lowercase letters, digits and separators');
  }
  if (registry.length + repository.length >= nameLengthMax) throw invalid(reference, 'is too long');
  return { registry, repository, tag: digest === undefined ? tag : undefined, digest };
}

/** Returns the name in containerd's form: `docker.io/library/nginx:1.27` or `docker.io/library/nginx@sha256:…`. */
export const nameOf = ({ registry, repository, tag, digest }: ImageReference): string =>
  `${registry}/${repository}${digest === undefined ? `:${tag}` : `@${digest}`}`;

/** Returns the name that refers to the same repository by `digest`. */
export const byDigest = (reference: ImageReference, digest: string): string => nameOf({ ...reference, digest });
