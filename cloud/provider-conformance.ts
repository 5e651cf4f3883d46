/** Keep this path stable: the tests of external cloud providers import this file from a checkout of Kuorum. */
export * from '../controllers/cloud/provider-conformance.ts';
