/** Released path, which cloud providers import from a checkout. */
export type * from '../controllers/cloud/provider.ts';
