import { createHash } from 'node:crypto';
import type { Container } from '../../../api/types/core-v1.ts';

/**
 * Returns a hash that changes if a running container must be replaced.
 * It covers name and image, as in Kubernetes since 1.31.
 */
export const specHash = ({ name, image }: Container): string =>
  createHash('sha256')
    .update(JSON.stringify([name, image]))
    .digest('hex')
    .slice(0, 16);
