/** Cloud providers that were written for earlier releases import their types from this path. */
export type * from '../controllers/cloud/provider.ts';
