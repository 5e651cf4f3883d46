import { hasProc } from '../../../base/system/process-table.ts';
import type { Layout } from './layout.ts';
import { autoRuntimeOf } from './state.ts';

/** True if `nodes.runtime` asks for real containers on all nodes. It does not check that the machine supports them. */
export const prefersOci = ({ config, dataDir }: Pick<Layout, 'config' | 'dataDir'>): boolean =>
  config.nodes.runtime === 'oci' || (config.nodes.runtime === 'auto' && autoRuntimeOf(dataDir) === 'oci');

/**
 * True if nodes may have their own network namespaces, which this machine reaches only through the balancer. Always
 * false outside Linux. On Linux, always true for a cluster of several machines, as any of them may run such nodes.
 */
export const hasNodeNetwork = (layout: Pick<Layout, 'config' | 'dataDir'>): boolean =>
  hasProc && (layout.config.machines !== undefined || (layout.config.nodes.count > 0 && prefersOci(layout)));
