import { hostname } from 'node:os';
import { randomId64 } from '../../../base/random.ts';

/** Returns a name that is unique among replicas and restarts, like client-go's `hostname_uuid`. */
export const newIdentity = (name: string = hostname()): string => `${name}_${randomId64().toString(16)}`;
