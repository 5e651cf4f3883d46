import { UserError } from '../../base/user-error.ts';
import type { ClusterConfig } from '../state/config/config-schema.ts';
import { layoutOf } from '../state/layout/layout.ts';
import { takenPorts } from './ports.ts';

const triesMax = 50;

/**
 * Returns the configuration with a `port` chosen so that all of the cluster's ports are free. Each call of `draw`
 * returns a port to try.
 */
export async function onFreePorts(config: ClusterConfig, draw: () => number | Promise<number>): Promise<ClusterConfig> {
  for (let tries = 0; tries < triesMax; tries++) {
    const placed = { ...config, port: await draw() };
    if ((await takenPorts(layoutOf(placed)).catch(() => [undefined])).length === 0) return placed;
  }
  throw new UserError(`found no free ports for a cluster in ${triesMax} tries`, 2);
}
