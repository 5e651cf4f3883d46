/** The entry point of the package. */
export { shake } from './shake.ts';
export { startCluster } from './start-cluster.ts';
