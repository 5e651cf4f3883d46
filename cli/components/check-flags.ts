import type { Layout } from '../../cluster/files.ts';
import { componentOptionsOf } from '../../cluster/process.ts';

/**
 * Throws for a mistake in the `flags` of cluster.yaml. Returns a message for each flag that has no effect.
 * Loads the components' flag parsers only if the file has such flags.
 */
export async function checkFlags(layout: Layout): Promise<string[]> {
  const components = componentOptionsOf(layout.config);
  return components.flags ? (await import('./cluster-flags.ts')).checkClusterFlags(layout, components) : [];
}
