/** A stable import path for external cloud providers, which import this file from a checkout of Kuorum. */
export type * from '../controllers/cloud/provider.ts';
