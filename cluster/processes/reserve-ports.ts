import { createServer } from 'node:net';
import { systemRandom, type Random } from '../../base/random.ts';
import { UserError } from '../../base/user-error.ts';
import type { ClusterConfig } from '../state/config/config-schema.ts';
import { layoutOf } from '../state/layout/layout.ts';
import { takenPorts } from './ports.ts';

/** The start of the port blocks. All blocks lie below the kernel's ephemeral port range. */
const firstPort = 20_000;
const blockPorts = 100;
const blocks = 120;
const triesMax = 1000;
/** How many blocks to try. A reservation holds only a block's last port, so other programs may use the rest. */
const blockTriesMax = 50;

/** Listens on the port until this process exits. Resolves with false if the port is already in use. */
const holdPort = (port: number): Promise<boolean> =>
  new Promise((resolve, reject) => {
    const server = createServer((socket) => socket.destroy());
    server.once('error', (error: NodeJS.ErrnoException) =>
      error.code === 'EADDRINUSE' ? resolve(false) : reject(error),
    );
    server.listen(port, '127.0.0.1', () => resolve(true));
    server.unref();
  });

/**
 * Reserves a hundred ports for a cluster, and returns the first. Checking that they are free is not enough, because
 * parallel tests could pick the same block. So a process claims a block by listening on its last port.
 */
export async function reservePorts(random: Random): Promise<number> {
  for (let tries = 0; tries < triesMax; tries++) {
    const port = firstPort + blockPorts * random.below(blocks);
    if (await holdPort(port + blockPorts - 1)) return port;
  }
  throw new UserError(`no ports are free between ${firstPort} and ${firstPort + blocks * blockPorts}`);
}

/** Returns the configuration with ports that no other cluster uses, not even one that starts at the same moment. */
export async function onReservedPorts(config: ClusterConfig): Promise<ClusterConfig> {
  for (let tries = 0; tries < blockTriesMax; tries++) {
    const placed = { ...config, port: await reservePorts(systemRandom) };
    if ((await takenPorts(layoutOf(placed)).catch(() => [undefined])).length === 0) return placed;
  }
  throw new UserError(`found no free ports for a cluster in ${blockTriesMax} tries`, 2);
}
