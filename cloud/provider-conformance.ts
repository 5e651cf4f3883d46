/** Released path, which the tests of cloud providers import from a checkout. */
export * from '../controllers/cloud/provider-conformance.ts';
