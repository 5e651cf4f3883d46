/** A stable import path: the tests of cloud providers import this file from a checkout. */
export * from '../controllers/cloud/provider-conformance.ts';
