import { createHash } from 'node:crypto';
import type { Container } from '../../../api/types/core-v1.ts';

/**
 * Returns a hash of the container's spec. When the hash changes, the running container must be replaced. The hash
 * covers only the name and the image, as in Kubernetes since 1.31.
 */
export const specHash = ({ name, image }: Container): string =>
  createHash('sha256')
    .update(JSON.stringify([name, image]))
    .digest('hex')
    .slice(0, 16);
