import { runtimeOf } from './runtime/choose-runtime.ts';
import { routerName, componentsOf } from '../state/layout/layout.ts';
import type { Layout } from '../state/layout/layout.ts';
import { hasNodeNetwork } from '../state/layout/node-network.ts';

/** True if the cluster's pods need the router, which connects them with the API, DNS and outside networks. */
export const hasRouter = (layout: Layout): boolean =>
  hasNodeNetwork(layout) && layout.nodes.some((node) => runtimeOf(node)?.endpoint === 'oci');

/** Returns all components that `kuorum` commands can start, stop and signal. */
export const ownComponents = (layout: Layout): string[] => [
  ...componentsOf(layout),
  ...(hasRouter(layout) ? [routerName] : []),
];
