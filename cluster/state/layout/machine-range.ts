import { machineRange } from '../../../controllers/cloud/local/addresses.ts';
import type { Layout } from './layout.ts';

/**
 * Returns the loopback range in which the cluster's load balancers and nodes get addresses on this machine. Undefined
 * if another cloud provider assigns the addresses, or if an external Service proxy, which ignores this range, is used.
 */
export const machineRangeOf = ({ config }: Pick<Layout, 'config'>): string | undefined =>
  config.cloud === 'local' && config.network.proxy !== 'external' ? machineRange(config.port) : undefined;
