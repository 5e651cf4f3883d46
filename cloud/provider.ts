/** A stable import path: cloud providers import this file from a checkout. */
export type * from '../controllers/cloud/provider.ts';
